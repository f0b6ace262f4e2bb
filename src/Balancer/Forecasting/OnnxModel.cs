namespace ShardStore.Balancer.Forecasting;

/// <summary>
/// The demand model in an ONNX Runtime session: rows of features in, steps × levels out. Any thread may call
/// <see cref="Run"/>; disposing waits for nobody, the session goes with the last run.
/// </summary>
internal sealed class OnnxModel : IDisposable
{
    public const int Width = LstmFeatures.Width;
    public const int OutputWidth = ForecastLevels.StepsMax * 7;

    /// <summary>Rows in one call. Cheapest per row, and the library keeps the memory of its largest call for
    /// good.</summary>
    public const int BatchRowsMax = 64;

    private static readonly OnnxPort Features = new("features", Width);
    private static readonly OnnxPort Quantiles = new("quantiles", ForecastLevels.StepsMax, ForecastLevels.Count);

    private readonly OnnxSession _session;

    private OnnxModel(OnnxSession session) => _session = session;

    /// <summary>Reads a file with its checksum.</summary>
    /// <exception cref="ForecastModelException">What is wrong with it, in one line.</exception>
    public static OnnxModel Load(string path) => Load(ForecastModelFile.Read(path), $"Model file {path}");

    /// <summary>Checks metadata and shapes of a model whose bytes are known to be the right ones.</summary>
    /// <param name="bytes">ONNX.</param>
    /// <param name="name">What a problem calls it.</param>
    /// <exception cref="ForecastModelException">What is wrong with it, in one line.</exception>
    public static OnnxModel Load(ReadOnlySpan<byte> bytes, string name)
    {
        OnnxSession session;
        try
        {
            session = OnnxSession.Load(bytes.ToArray());
        }
        catch (ForecastModelException e)
        {
            throw new ForecastModelException($"{name} was rejected by {e.Message}", e);
        }

        try
        {
            CheckMetadata(name, session.Metadata());
            CheckShapes(name, session);
            return new OnnxModel(session);
        }
        catch (ForecastModelException)
        {
            session.Dispose();
            throw;
        }
    }

    /// <summary>Computes <paramref name="rows"/> rows of <see cref="Width"/> features into rows of
    /// <see cref="OutputWidth"/>. The features must be finite: the model would answer NaN with NaN.</summary>
    public void Run(ReadOnlySpan<float> features, Span<float> quantiles, int rows)
    {
        if (rows < 0 || features.Length != (long)rows * Width || quantiles.Length != (long)rows * OutputWidth)
        {
            throw new ArgumentException(
                $"{rows} rows need {Width} features and room for {OutputWidth} values each, "
                + $"not {features.Length} and {quantiles.Length} in all.", nameof(rows));
        }

        for (var done = 0; done < rows; done += BatchRowsMax)
        {
            var count = Math.Min(BatchRowsMax, rows - done);
            _session.Run(
                Features, features.Slice(done * Width, count * Width),
                Quantiles, quantiles.Slice(done * OutputWidth, count * OutputWidth), count);
        }
    }

    public void Dispose() => _session.Dispose();

    private static void CheckMetadata(string name, IReadOnlyDictionary<string, string> metadata)
    {
        (string Key, string Expected)[] facts =
        [
            ("shardstore.format", "1"),
            ("shardstore.layout", LstmFeatures.Layout),
            ("shardstore.levels", string.Join(',', ForecastLevels.All)),
            ("shardstore.steps", $"{ForecastLevels.StepsMax}"),
            ("shardstore.window", $"{LstmFeatures.Window}"),
        ];
        foreach (var (key, expected) in facts)
        {
            var actual = metadata.GetValueOrDefault(key);
            if (actual != expected)
            {
                var found = actual is null ? "has no" : $"has '{actual}' as";
                throw new ForecastModelException(
                    $"{name} {found} metadata {key}: '{expected}' is expected.");
            }
        }
    }

    private static void CheckShapes(string name, OnnxSession session)
    {
        if (session.Inputs() is not [var input] || session.Outputs() is not [var output])
        {
            throw new ForecastModelException($"{name} must have exactly one input and one output.");
        }

        CheckTensor(name, input, Features);
        CheckTensor(name, output, Quantiles);
    }

    private static void CheckTensor(string model, (string Name, int[] Dimensions) actual, OnnxPort expected)
    {
        if (!expected.Fits(actual.Name, actual.Dimensions))
        {
            throw new ForecastModelException(
                $"{model} has tensor {actual.Name}[{string.Join(',', actual.Dimensions)}]: {expected} is expected.");
        }
    }
}
