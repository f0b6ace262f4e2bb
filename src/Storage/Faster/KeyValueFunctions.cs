using FASTER.core;

namespace ShardStore.Storage.Faster;

/// <summary>FASTER's callbacks. A value is overwritten in place only by one of the same length: FASTER finds the next
/// record by the length of this one.</summary>
internal sealed class KeyValueFunctions(LogDevice device) : FunctionsBase<SpanByte, SpanByte, SpanByte, ReadSink, Empty>
{
    public override bool SingleReader(ref SpanByte key, ref SpanByte input, ref SpanByte value, ref ReadSink dst,
        ref ReadInfo readInfo)
    {
        dst.Take(key.AsReadOnlySpan(), value.AsReadOnlySpan(), readInfo.Address);
        return true;
    }

    public override bool ConcurrentReader(ref SpanByte key, ref SpanByte input, ref SpanByte value, ref ReadSink dst,
        ref ReadInfo readInfo)
    {
        dst.Take(key.AsReadOnlySpan(), value.AsReadOnlySpan(), readInfo.Address);
        return true;
    }

    public override void ReadCompletionCallback(ref SpanByte key, ref SpanByte input, ref ReadSink output, Empty ctx,
        Status status, RecordMetadata recordMetadata)
    {
        output.Status = status;
    }

    public override bool SingleWriter(ref SpanByte key, ref SpanByte input, ref SpanByte src, ref SpanByte dst,
        ref ReadSink output, ref UpsertInfo upsertInfo, WriteReason reason)
    {
        src.CopyTo(ref dst);
        return true;
    }

    public override bool ConcurrentWriter(ref SpanByte key, ref SpanByte input, ref SpanByte src, ref SpanByte dst,
        ref ReadSink output, ref UpsertInfo upsertInfo)
    {
        if (src.Length != dst.Length || StoredKey.IsPad(key.AsReadOnlySpan()))
            return false;
        src.CopyTo(ref dst);
        return true;
    }

    /// <summary>A replaced record is looked at on the way, so that no second look-up is needed. One that is damaged is
    /// left as it is.</summary>
    public override bool InPlaceUpdater(ref SpanByte key, ref SpanByte input, ref SpanByte value, ref ReadSink output,
        ref RMWInfo rmwInfo)
    {
        if (!TakeOld(ref key, ref value, output, ref rmwInfo) || input.Length != value.Length)
            return false;
        input.CopyTo(ref value);
        return true;
    }

    public override bool NeedCopyUpdate(ref SpanByte key, ref SpanByte input, ref SpanByte oldValue,
        ref ReadSink output, ref RMWInfo rmwInfo) =>
        output.Header.Format != 0 || TakeOld(ref key, ref oldValue, output, ref rmwInfo);

    public override bool CopyUpdater(ref SpanByte key, ref SpanByte input, ref SpanByte oldValue,
        ref SpanByte newValue, ref ReadSink output, ref RMWInfo rmwInfo)
    {
        input.CopyTo(ref newValue);
        return true;
    }

    /// <summary>After a corrupt read, the key only appears to be new.</summary>
    public override bool NeedInitialUpdate(ref SpanByte key, ref SpanByte input, ref ReadSink output,
        ref RMWInfo rmwInfo) => !device.HasCorruptRead;

    public override bool InitialUpdater(ref SpanByte key, ref SpanByte input, ref SpanByte value, ref ReadSink output,
        ref RMWInfo rmwInfo)
    {
        input.CopyTo(ref value);
        return true;
    }

    public override void RMWCompletionCallback(ref SpanByte key, ref SpanByte input, ref ReadSink output, Empty ctx,
        Status status, RecordMetadata recordMetadata)
    {
        output.Status = status;
    }

    /// <summary>The base class would write a whole struct here, 12 bytes, where a tombstone has room for 8.</summary>
    public override bool SingleDeleter(ref SpanByte key, ref SpanByte value, ref DeleteInfo deleteInfo)
    {
        value.Length = 0;
        return true;
    }

    /// <summary>The value keeps its length under a tombstone: a shorter one would let scans and recovery take the rest
    /// of it for the next record.</summary>
    public override bool ConcurrentDeleter(ref SpanByte key, ref SpanByte value, ref DeleteInfo deleteInfo) => true;

    private static bool TakeOld(ref SpanByte key, ref SpanByte value, ReadSink output, ref RMWInfo rmwInfo)
    {
        output.Take(key.AsReadOnlySpan(), value.AsReadOnlySpan(), rmwInfo.Address);
        if (output.IsDamaged)
            rmwInfo.Action = RMWAction.CancelOperation;
        return !output.IsDamaged;
    }
}

/// <summary>A record that replaces another is as long as what is written, whatever was there.</summary>
internal sealed class NewLength : IVariableLengthStruct<SpanByte, SpanByte>
{
    public int GetInitialLength(ref SpanByte input) => sizeof(int) + input.Length;

    public int GetLength(ref SpanByte t, ref SpanByte input) => sizeof(int) + input.Length;
}
