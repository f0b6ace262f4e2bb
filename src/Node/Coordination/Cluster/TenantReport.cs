using System.Runtime.InteropServices;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>What a node reports to the controller about its tenants. Idle tenants are left out. Each table travels as
/// rows of a fixed size.</summary>
/// <param name="Node">The reporter.</param>
/// <param name="Rates">Of the clients that are connected to it.</param>
/// <param name="Bytes">Of the shards that it leads, each of which has at least one row.</param>
/// <param name="Shards">Where the units went. Only some reports have this table.</param>
internal sealed record TenantReport(int Node, TenantRateRow[] Rates, TenantBytesRow[] Bytes, TenantShardRow[]? Shards)
{
    /// <summary>Only the controller or its deputy answers.</summary>
    public static Question<TenantReport, TenantTotalRow[]> Question { get; } =
        new(ControlKind.ReportTenants, new(Write, Read), Formats.Rows<TenantTotalRow>());

    private static ControlRequest Write(TenantReport report) => new()
    {
        Index = (ulong)report.Node,
        Arguments = report.Shards is { } shards
            ? [BytesOf(report.Rates), BytesOf(report.Bytes), BytesOf(shards)]
            : [BytesOf(report.Rates), BytesOf(report.Bytes)],
    };

    private static TenantReport Read(ControlRequest wire) => new(
        (int)wire.Index, RowsOf<TenantRateRow>(wire, 0) ?? [], RowsOf<TenantBytesRow>(wire, 1) ?? [],
        RowsOf<TenantShardRow>(wire, 2));

    private static byte[] BytesOf<TRow>(TRow[] rows) where TRow : unmanaged =>
        MemoryMarshal.AsBytes(rows.AsSpan()).ToArray();

    private static TRow[]? RowsOf<TRow>(ControlRequest wire, int table) where TRow : unmanaged =>
        table < wire.Arguments.Length ? MemoryMarshal.Cast<byte, TRow>(wire.Arguments[table]).ToArray() : null;
}

internal readonly record struct TenantRateRow(int Tenant, TenantRates Rates);

internal readonly record struct TenantBytesRow(int Shard, int Tenant, long Bytes);

[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct TenantTotalRow(long StoredBytes, int Tenant, int Nodes, TenantRates Rates);
