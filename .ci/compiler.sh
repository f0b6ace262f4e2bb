# shellcheck shell=bash
# Sourced by the scripts that build the sources.

# with_build_settings COMMAND...: the compiler and MSBuild run too briefly to gain from profile-guided optimization, and
# most of what they allocate is soon garbage. The settings also reach a compiler server that the command starts.
with_build_settings() {
  DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_TC_CallCountThreshold=200 DOTNET_gcServer=0 \
    DOTNET_gcConcurrent=0 DOTNET_GCgen0size=0x10000000 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 "$@"
}
