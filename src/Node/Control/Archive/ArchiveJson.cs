using System.Text.Json.Serialization;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Archive;

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, IgnoreReadOnlyProperties = true)]
[JsonSerializable(typeof(RepositoryHead))]
[JsonSerializable(typeof(ArchiveCatalog))]
[JsonSerializable(typeof(ArchiveManifest))]
[JsonSerializable(typeof(ArchivedMetadata))]
[JsonSerializable(typeof(ArchivedLoad))]
[JsonSerializable(typeof(ArchiveProgress))]
[JsonSerializable(typeof(UploadOrder))]
[JsonSerializable(typeof(UploadResult))]
[JsonSerializable(typeof(ReplicaReport[]))]
internal sealed partial class ArchiveJson : JsonSerializerContext;
