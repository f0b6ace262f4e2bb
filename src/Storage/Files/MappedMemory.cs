using System.Runtime.InteropServices;

namespace ShardStore.Storage.Files;

/// <summary>Zeroed memory outside the managed heap. Only the pages that have been written are resident. The addresses
/// stay valid until this object is collected, so a late reader finds zeros instead of crashing the process.</summary>
internal sealed unsafe partial class MappedMemory
{
    private const int ReadAndWrite = 0x3;
    private const int PrivateAnonymousUnreserved = 0x4022;
    private const int HugePages = 14;
    private const int NoHugePages = 15;
    private const nint Failed = -1;

    /// <summary>No thread can map memory while the kernel frees a range.</summary>
    private const long ClearedBytesMax = 4 << 20;

    // mmap has six parameters. They are address, length, protection, flags, descriptor and offset.
    private static readonly delegate* unmanaged<nint, nuint, int, int, int, long, nint> s_mmap =
        (delegate* unmanaged<nint, nuint, int, int, int, long, nint>)NativeLibrary.GetExport(
            NativeLibrary.GetMainProgramHandle(), "mmap");

    private readonly long _bytes;

    public MappedMemory(long bytes)
    {
        _bytes = bytes;
        Address = s_mmap(0, (nuint)bytes, ReadAndWrite, PrivateAnonymousUnreserved, -1, 0);
        if (Address == Failed)
            throw new IOException($"cannot map {bytes} bytes of memory; check the address space limit (ulimit -v)");
        // With transparent huge pages, the first write would make 2 MiB resident.
        LibC.Advise(Address, bytes, NoHugePages);
    }

    ~MappedMemory()
    {
        if (Address != Failed)
            _ = Munmap(Address, (nuint)_bytes);
    }

    public nint Address { get; } = Failed;

    /// <summary>For a part at the start that will be written everywhere. A write may then wait for the kernel to
    /// compact memory, so it must not happen on an event loop.</summary>
    public void PreferHugePages(long bytes) => LibC.Advise(Address, bytes, HugePages);

    /// <summary>Makes a range resident, which is cheaper than a page fault for each of its pages.</summary>
    public void Populate(long from, long bytes) => LibC.Populate(Address + (nint)from, bytes);

    /// <summary>Returns all pages to the operating system. They read as zeros afterwards.</summary>
    public void Clear()
    {
        for (long from = 0; from < _bytes; from += ClearedBytesMax)
            LibC.GiveBack(Address + (nint)from, Math.Min(ClearedBytesMax, _bytes - from));
    }

    [LibraryImport("libc", EntryPoint = "munmap")]
    private static partial int Munmap(nint address, nuint length);
}
