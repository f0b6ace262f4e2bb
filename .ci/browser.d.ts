// The dashboard loads its vendored copy of uPlot as a global. The npm package of the same version supplies the types.
interface Window {
  uPlot: typeof import("uplot");
}
