using System.Runtime.InteropServices;
using Microsoft.ML.OnnxRuntime;
using Microsoft.ML.OnnxRuntime.Tensors;

namespace ShardStore.Balancer.Forecasting;

/// <summary>
/// A model loaded by ONNX Runtime. The only file that names the package: whoever reaches it has switched off its
/// telemetry before. Counts its users, so that Dispose during a run releases the model after it, not under it.
/// </summary>
internal sealed partial class OnnxSession : SafeHandle
{
    private static readonly Lazy<OrtEnv> Library = new(Start);

    private readonly InferenceSession _session;

    private OnnxSession(InferenceSession session)
        : base(0, ownsHandle: true)
    {
        _session = session;
        // The package keeps the native pointer to itself; what is counted here is the object that has it.
        SetHandle(1);
    }

    public override bool IsInvalid => handle == 0;

    /// <summary>Loads the library at first use. A failure is remembered: the process keeps giving the same
    /// one.</summary>
    /// <exception cref="ForecastModelException">The library is missing, or refuses the model.</exception>
    public static OnnxSession Load(byte[] model)
    {
        _ = Library.Value;
        return Checked(() =>
        {
            // One thread, no spinning: forecasts share the cores with the requests of clients. At "error" it would
            // print to stderr what the exception says anyway.
            using var options = new SessionOptions
            {
                IntraOpNumThreads = 1,
                InterOpNumThreads = 1,
                GraphOptimizationLevel = GraphOptimizationLevel.ORT_ENABLE_ALL,
                LogSeverityLevel = OrtLoggingLevel.ORT_LOGGING_LEVEL_FATAL,
            };
            options.AddSessionConfigEntry("session.intra_op.allow_spinning", "0");
            return new OnnxSession(new InferenceSession(model, options));
        });
    }

    /// <summary>At its first use, the package binds hundreds of native functions, and .NET compiles a stub for each
    /// type of delegate. This compiles them one at a time, so that the burst does not use up a container's quota.
    /// </summary>
    public static void CompileNativeCalls(Action pause)
    {
        const nint NeverCalled = 1;
        foreach (var type in typeof(OrtEnv).Assembly.GetTypes())
        {
            if (type.IsDefined(typeof(UnmanagedFunctionPointerAttribute), inherit: false))
            {
                _ = Marshal.GetDelegateForFunctionPointer(NeverCalled, type);
                pause();
            }
        }
    }

    /// <summary>The model's own metadata.</summary>
    public IReadOnlyDictionary<string, string> Metadata() => Checked(() => _session.ModelMetadata.CustomMetadataMap);

    /// <summary>Names and dimensions, -1 for one left open, none for what is no tensor.</summary>
    public (string Name, int[] Dimensions)[] Inputs() => Checked(() => Shapes(_session.InputMetadata));

    public (string Name, int[] Dimensions)[] Outputs() => Checked(() => Shapes(_session.OutputMetadata));

    /// <summary>Runs one input to one output. The caller has checked that there is at least one row: with none the
    /// library ends the process.</summary>
    public unsafe void Run(OnnxPort input, ReadOnlySpan<float> from, OnnxPort output, Span<float> into, int rows)
    {
        var held = false;
        try
        {
            DangerousAddRef(ref held);
            fixed (float* source = from, target = into)
            {
                using var given = Tensor(input, rows, source, from.Length);
                using var taken = Tensor(output, rows, target, into.Length);
                _session.Run(null, input.Names, [given], output.Names, [taken]);
            }
        }
        catch (OnnxRuntimeException e)
        {
            throw Refusal(e);
        }
        finally
        {
            if (held)
            {
                DangerousRelease();
            }
        }
    }

    protected override bool ReleaseHandle()
    {
        _session.Dispose();
        return true;
    }

    private static OrtEnv Start()
    {
        // Else the library keeps a device id and events under the user's cache folder, to be sent. It asks the native
        // environment when it is loaded, which .NET's own methods do not change.
        if (SetEnvironment("ORT_DISABLE_TELEMETRY", "1", overwrite: 1) != 0)
        {
            throw new ForecastModelException("ONNX Runtime's telemetry cannot be disabled: out of memory.");
        }

        var options = new EnvironmentCreationOptions
        {
            logId = "shardstore",
            logLevel = OrtLoggingLevel.ORT_LOGGING_LEVEL_FATAL,
        };
        try
        {
            // An application that hosts this code may have the process's only one already.
            return OrtEnv.IsCreated ? OrtEnv.Instance() : OrtEnv.CreateInstanceWithOptions(ref options);
        }
        catch (TypeInitializationException e)
        {
            throw new ForecastModelException(
                $"ONNX Runtime's library cannot be loaded: {OneLine((e.InnerException ?? e).Message)}", e);
        }
    }

    private static (string Name, int[] Dimensions)[] Shapes(IReadOnlyDictionary<string, NodeMetadata> nodes)
        => [.. nodes.Select(node => (node.Key, node.Value.IsTensor ? node.Value.Dimensions : []))];

    private static unsafe OrtValue Tensor(OnnxPort port, int rows, float* values, int count)
        => OrtValue.CreateTensorValueWithData(
            OrtMemoryInfo.DefaultInstance, TensorElementType.Float, [rows, .. port.RowShape], (nint)values,
            (long)count * sizeof(float));

    /// <summary>What the package throws at a model depends on what is odd about it, and a model may come from
    /// anybody.</summary>
    private static T Checked<T>(Func<T> call)
    {
        try
        {
            return call();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw Refusal(e);
        }
    }

    private static ForecastModelException Refusal(Exception e) => new($"ONNX Runtime: {OneLine(e.Message)}", e);

    private static string OneLine(string message) => message.ReplaceLineEndings(" ").Trim();

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetEnvironment(string name, string value, int overwrite);
}
