using Microsoft.Win32.SafeHandles;
using ShardStore.Storage.Encryption;

namespace ShardStore.Storage.Segments;

/// <summary>The descriptor of a segment. It is never closed during a <see cref="Use"/>. Once it is shared with
/// <see cref="OpenSegments"/>, it may be closed between uses, and is then opened again by its path. Thread-safe.
/// </summary>
internal sealed class SegmentHandle : IDisposable
{
    private const FileShare Sharing = FileShare.ReadWrite | FileShare.Delete;

    private readonly Lock _gate = new();
    private readonly string _path;
    private readonly FileAccess _access;
    private readonly LinkedListNode<SegmentHandle> _place;
    private readonly FileCipher? _cipher;
    private SafeFileHandle? _handle;
    private int _users;
    private bool _wasUsed;
    private bool _isPinned;
    private bool _isDisposed;

    public SegmentHandle(string path, FileMode mode, FileAccess access, EncryptionKey? key)
    {
        (_path, _access, _place) = (path, access, new(this));
        ContentHandle content = ContentHandle.Open(path, mode, access, key);
        (_handle, _cipher) = (content.Handle, content.Cipher);
    }

    /// <summary>Ends a <see cref="Pin"/>. From now on, the handle must be disposed of before its file is deleted.
    /// </summary>
    public void Share()
    {
        lock (_gate)
            _isPinned = false;
        OpenSegments.Shared.Add(_place);
    }

    /// <summary>Keeps the file open for a writer. The error of a failed write could be lost with its descriptor, so it
    /// must stay open until it has been synced.</summary>
    public ContentHandle Pin()
    {
        using Lease lease = Use();
        lock (_gate)
            _isPinned = true;
        return lease.Content;
    }

    /// <exception cref="ObjectDisposedException">The file has been closed for good.</exception>
    public Lease Use()
    {
        lock (_gate)
        {
            if (_handle is { } open)
                return Lend(open);
            ObjectDisposedException.ThrowIf(_isDisposed, this);
        }
        return Reopen();
    }

    /// <summary>Returns false if it should be asked again later.</summary>
    public bool TryClose(bool sparesUsed)
    {
        SafeFileHandle? closing;
        lock (_gate)
        {
            if (_isPinned)
                return true;
            bool isSpared = _users > 0 || (sparesUsed && _wasUsed);
            _wasUsed = false;
            if (isSpared)
                return false;
            (closing, _handle) = (_handle, null);
        }
        Close(closing);
        return true;
    }

    public void Dispose()
    {
        lock (_gate)
            (_isDisposed, _users) = (true, _users + 1);
        OpenSegments.Shared.Remove(_place);
        Return();
    }

    private Lease Lend(SafeFileHandle handle)
    {
        (_users, _wasUsed) = (_users + 1, true);
        return new Lease(this, handle);
    }

    private Lease Reopen()
    {
        SafeFileHandle? opened = TryOpen();
        Lease? lease = null;
        bool isDisposed;
        lock (_gate)
        {
            isDisposed = _isDisposed;
            if (_handle is null && !isDisposed)
                (_handle, opened) = (opened, null);
            if (_handle is { } open)
                lease = Lend(open);
        }
        opened?.Dispose();
        if (lease is null)
        {
            ObjectDisposedException.ThrowIf(isDisposed, this);
            throw new StorageCorruptException(_path, 0, "a log segment, but the file is missing");
        }
        OpenSegments.Shared.Add(_place);
        return lease.Value;
    }

    private SafeFileHandle? TryOpen()
    {
        try
        {
            return File.OpenHandle(_path, FileMode.Open, _access, Sharing);
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private void Return()
    {
        SafeFileHandle? closing = null;
        lock (_gate)
        {
            if (--_users == 0 && _isDisposed)
                (closing, _handle) = (_handle, null);
        }
        Close(closing);
    }

    /// <summary>The cipher stays usable, but frees its memory until it is used again.</summary>
    private void Close(SafeFileHandle? handle)
    {
        if (handle is not null)
            new ContentHandle(handle, _cipher).Dispose();
    }

    public readonly struct Lease(SegmentHandle owner, SafeFileHandle handle) : IDisposable
    {
        public ContentHandle Content => new(handle, owner._cipher);

        public void Dispose() => owner.Return();
    }
}
