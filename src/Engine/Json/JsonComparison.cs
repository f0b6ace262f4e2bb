using System.Text;
using System.Text.RegularExpressions;

namespace ShardStore.Engine;

/// <summary>The comparison operators of filters. Values of different types are unequal and have no order.</summary>
internal sealed class JsonComparison(JsonTree tree)
{
    private const int PatternBytesMax = 256;
    private const int PatternsMax = 16;
    private const int SubjectBytesMax = 1 << 20;

    /// <summary>Compiling a pattern takes longer than a turn of an event loop may.</summary>
    private const int CompileSteps = 20_000;

    /// <summary>The patterns of the current query. An invalid one is null, and matches nothing.</summary>
    private readonly Dictionary<string, Regex?> _patterns = [];

    public void Reset() => _patterns.Clear();

    public bool Holds(PathKind comparison, in JsonItem left, in JsonItem right)
    {
        if (left.Kind != right.Kind)
            return comparison == PathKind.NotEqual;
        if (comparison == PathKind.Matches)
            return left.Kind == JsonKind.String && Matches(ContentOf(left), ContentOf(right));
        int? order = left.Kind switch
        {
            JsonKind.Number => JsonNumber.Parse(left.Span).CompareTo(JsonNumber.Parse(right.Span)),
            JsonKind.String => ContentOf(left).SequenceCompareTo(ContentOf(right)),
            JsonKind.Boolean => left.Span.SequenceCompareTo(right.Span),
            _ => tree.AreEqual(left, right) ? 0 : null,
        };
        return comparison switch
        {
            PathKind.Equal => order == 0,
            PathKind.NotEqual => order != 0,
            PathKind.Less => order < 0,
            PathKind.LessOrEqual => order <= 0,
            PathKind.Greater => order > 0,
            _ => order >= 0,
        };
    }

    private static Regex? Compile(string pattern)
    {
        try
        {
            // Without backtracking, the time is linear in the subject, so no timeout has to decide the result.
            return new Regex(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception failure) when (failure is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    private ReadOnlySpan<byte> ContentOf(in JsonItem text)
    {
        tree.ChargeBytes(text.Text.Length);
        return JsonText.Unquote(text.Span, tree.Stack);
    }

    private bool Matches(ReadOnlySpan<byte> subject, ReadOnlySpan<byte> pattern)
    {
        if (pattern.Length > PatternBytesMax || subject.Length > SubjectBytesMax)
        {
            throw JsonLimits.Exceeded(
                $"=~ accepts patterns of up to {PatternBytesMax} bytes and strings of up to {SubjectBytesMax} bytes");
        }
        var source = Encoding.UTF8.GetString(pattern);
        if (!_patterns.TryGetValue(source, out var regex))
        {
            if (_patterns.Count == PatternsMax)
                throw JsonLimits.Exceeded($"a JSON path may use {PatternsMax} different regular expressions");
            tree.Charge(CompileSteps);
            _patterns[source] = regex = Compile(source);
        }
        return regex?.IsMatch(Encoding.UTF8.GetString(subject)) == true;
    }
}
