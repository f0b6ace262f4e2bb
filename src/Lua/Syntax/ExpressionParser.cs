namespace ShardStore.Lua;

/// <summary>Parses expressions by precedence climbing.</summary>
internal sealed class ExpressionParser(Parser parser, Lexer lexer)
{
    private const int UnaryPrecedence = 7;
    private const int LinksMax = 1_000;
    private const int LinksPerStackCheck = 8;

    /// <summary>Parses as far as the operators bind more tightly than <paramref name="limit"/>.</summary>
    public Expression Parse(int limit = 0)
    {
        parser.Descend();
        var left = lexer.Accept("not") ? new Not(Parse(UnaryPrecedence))
            : lexer.Accept("-") ? new Negation(Parse(UnaryPrecedence), lexer.PreviousLine)
            : lexer.Accept("#") ? new LengthOf(Parse(UnaryPrecedence), lexer.PreviousLine)
            : ParseOperand();
        for (var links = 1; PrecedenceOf(lexer.Kind) > limit; links++)
        {
            var symbol = lexer.Kind;
            lexer.Advance();
            var isRightAssociative = symbol is ".." or "^";
            left = Combine(symbol, Chain(left, links), Parse(PrecedenceOf(symbol) - (isRightAssociative ? 1 : 0)));
        }
        parser.Ascend();
        return parser.IsDeep && left is not (MultipleValues or Constant) ? new Parenthesized(left) : left;
    }

    public Expression[] ParseList(int countMax = int.MaxValue)
    {
        List<Expression> list = [Parse()];
        while (list.Count < countMax && lexer.Accept(","))
            list.Add(Parse());
        return [.. list];
    }

    public Variable ParseVariable()
    {
        var name = lexer.ExpectName();
        return (Variable?)parser.Scope.Resolve(name) ?? new Global(name, lexer.PreviousLine);
    }

    /// <summary>Parses a variable or a parenthesized expression with any indexes and calls that follow it.</summary>
    public Expression ParseSuffixed()
    {
        var expression = ParsePrimary();
        for (var links = 1; lexer.Kind is "." or "[" or ":" or "(" or "{" or Lexer.String; links++)
        {
            var target = Chain(expression, links);
            expression = lexer.Accept(".") ? new Indexed(target, new Constant(lexer.ExpectName()), lexer.PreviousLine)
                : lexer.Accept("[") ? new Indexed(target, ParseKey(), lexer.PreviousLine)
                : ParseCall(lexer.Accept(":") ? new Method(target, lexer.ExpectName(), lexer.PreviousLine) : target);
        }
        return expression;
    }

    /// <summary>A chain such as a + b + c is parsed in a loop but evaluated recursively, so a long one needs stack
    /// checks although it is not nested.</summary>
    public Expression Chain(Expression left, int links) =>
        links > LinksMax ? throw lexer.ErrorNear("function or expression too complex")
        : parser.IsDeep || links % LinksPerStackCheck == 0 ? new Parenthesized(left) : left;

    private static int PrecedenceOf(string symbol) => symbol switch
    {
        "or" => 1,
        "and" => 2,
        "<" or ">" or "<=" or ">=" or "~=" or "==" => 3,
        ".." => 4,
        "+" or "-" => 5,
        "*" or "/" or "%" => 6,
        "^" => 8,
        _ => 0,
    };

    private Expression Combine(string symbol, Expression left, Expression right) => symbol switch
    {
        "or" or "and" => new Logical(symbol == "or", left, right),
        ".." => new Concatenation(left, right, lexer.PreviousLine),
        ['<' or '>' or '~' or '=', ..] => new Comparison(symbol, left, right, lexer.PreviousLine),
        _ => new Arithmetic(symbol[0], left, right, lexer.PreviousLine),
    };

    private Expression ParseOperand()
    {
        if (lexer.Kind == "..." && !parser.Scope.IsVariadic)
            throw lexer.ErrorNear("cannot use '...' outside a vararg function");
        return lexer.Kind is Lexer.Number or Lexer.String ? new Constant(lexer.Expect(lexer.Kind))
            : lexer.Accept("nil") ? new Constant(LuaValue.Nil)
            : lexer.Accept("true") ? new Constant(true)
            : lexer.Accept("false") ? new Constant(false)
            : lexer.Accept("...") ? new Varargs()
            : lexer.Accept("function") ? parser.ParseFunction(lexer.Line)
            : lexer.Kind == "{" ? ParseTable()
            : ParseSuffixed();
    }

    private Expression ParsePrimary()
    {
        var line = lexer.Line;
        if (!lexer.Accept("("))
            return lexer.Kind == Lexer.Name ? ParseVariable() : throw lexer.ErrorNear("unexpected symbol");
        var inner = Parse();
        lexer.ExpectClosing(")", "(", line);
        return new Parenthesized(inner);
    }

    private Expression ParseKey()
    {
        var key = Parse();
        lexer.Expect("]");
        return key;
    }

    private FunctionCall ParseCall(Expression function)
    {
        var line = lexer.Line;
        if (lexer.Kind is "{" or Lexer.String)
            return new FunctionCall(function, [ParseOperand()], line);
        if (lexer.Kind != "(")
            throw lexer.ErrorNear("function arguments expected");
        if (line != lexer.PreviousLine)
            throw lexer.ErrorNear("ambiguous syntax (function call x new statement)");
        lexer.Advance();
        var arguments = lexer.Kind == ")" ? [] : ParseList();
        lexer.ExpectClosing(")", "(", line);
        return new FunctionCall(function, arguments, line);
    }

    private TableConstructor ParseTable()
    {
        var line = lexer.Line;
        lexer.Advance();
        List<(Expression?, Expression)> fields = [];
        while (lexer.Kind != "}")
        {
            var key = lexer.Accept("[") ? ParseKey()
                : lexer.Kind == Lexer.Name && lexer.PrecedesAssignment() ? new Constant(lexer.ExpectName()) : null;
            if (key is not null)
                lexer.Expect("=");
            fields.Add((key, Parse()));
            if (!lexer.Accept(",") && !lexer.Accept(";"))
                break;
        }
        lexer.ExpectClosing("}", "{", line);
        return new TableConstructor([.. fields], line);
    }
}
