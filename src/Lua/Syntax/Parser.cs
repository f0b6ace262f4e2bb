namespace ShardStore.Lua;

/// <summary>Parses the statements and functions of Lua 5.1 by recursive descent (section 8 of the manual).</summary>
internal sealed class Parser(LuaChunk chunk, Lexer lexer)
{
    private const int NestingMax = 200;

    /// <summary>Up to this nesting, a function fits into the stack space that each call ensures.</summary>
    private const int ShallowNestingMax = 12;

    private int _nesting;

    /// <summary>The number of tokens that finished blocks charge for.</summary>
    private int _chargedTokens;

    public FunctionScope Scope { get; private set; } = new(outer: null, lexer, line: 0) { IsVariadic = true };

    public bool IsDeep => _nesting > ShallowNestingMax;

    private ExpressionParser Expressions => field ??= new ExpressionParser(this, lexer);

    private bool IsAtBlockEnd => lexer.Kind is "end" or "else" or "elseif" or "until" or Lexer.End;

    public FunctionCode ParseChunk()
    {
        lexer.Advance();
        var body = ParseBlock();
        lexer.Expect(Lexer.End);
        return new FunctionCode(chunk, [], IsVariadic: true, Scope.SlotCount, body);
    }

    /// <summary>Parses a function from its parameter list on.</summary>
    public Expression ParseFunction(int line, bool isMethod = false)
    {
        var outer = Scope;
        var scope = Scope = new FunctionScope(outer, lexer, line);
        List<Local> parameters = isMethod ? [scope.Declare("self")] : [];
        lexer.Expect("(");
        for (var hasMore = lexer.Kind != ")"; hasMore; hasMore = !scope.IsVariadic && lexer.Accept(","))
        {
            if (lexer.Accept("..."))
                scope.IsVariadic = true;
            else if (lexer.Kind == Lexer.Name)
                parameters.Add(scope.Declare(lexer.ExpectName()));
            else
                throw lexer.ErrorNear("<name> or '...' expected");
        }
        lexer.Expect(")");
        var body = ParseBlockAndEnd("function", line);
        Scope = outer;
        var code = new FunctionCode(chunk, [.. parameters], scope.IsVariadic, scope.SlotCount, body);
        return new FunctionLiteral(code, [.. scope.Captured]);
    }

    public void Descend()
    {
        LuaMeter.CheckStack();
        if (++_nesting > NestingMax)
            throw lexer.Error("chunk has too many syntax levels");
    }

    public void Ascend() => _nesting--;

    private Block ParseBlock(bool keepsLocals = false)
    {
        Descend();
        var (visible, uncharged) = (Scope.VisibleCount, lexer.Count - _chargedTokens);
        List<Statement> statements = [];
        while (!IsAtBlockEnd && statements is not [.., Return or Break])
        {
            statements.Add(ParseStatement());
            lexer.Accept(";");
        }
        var tokens = lexer.Count - _chargedTokens - uncharged;
        _chargedTokens += tokens;
        if (!keepsLocals)
            Scope.Truncate(visible);
        Ascend();
        return new Block([.. statements], tokens + 1, IsDeep);
    }

    private Block ParseBlockAndEnd(string opening, int line)
    {
        var block = ParseBlock();
        lexer.ExpectClosing("end", opening, line);
        return block;
    }

    private Statement ParseStatement()
    {
        var (keyword, line) = (lexer.Kind, lexer.Line);
        if (keyword is not ("if" or "while" or "repeat" or "for" or "do" or "function" or "local" or "return"
            or "break"))
            return ParseCallOrAssignment();
        lexer.Advance();
        return keyword switch
        {
            "if" => ParseIf(line),
            "while" => ParseWhile(line),
            "repeat" => ParseRepeat(line),
            "for" => ParseFor(line),
            "do" => ParseBlockAndEnd("do", line),
            "function" => ParseNamedFunction(line),
            "local" => ParseLocal(line),
            "return" => new Return(IsAtBlockEnd || lexer.Kind == ";" ? [] : Expressions.ParseList()),
            _ => Scope.LoopDepth > 0 ? new Break() : throw lexer.ErrorNear("no loop to break"),
        };
    }

    private Statement ParseCallOrAssignment()
    {
        var target = Expressions.ParseSuffixed();
        if (target is FunctionCall call)
            return new CallStatement(call);
        List<Variable> targets = [];
        for (; target is not null; target = lexer.Accept(",") ? Expressions.ParseSuffixed() : null)
            targets.Add(target as Variable ?? throw lexer.ErrorNear("syntax error"));
        lexer.Expect("=");
        return new Assignment([.. targets], Expressions.ParseList());
    }

    private If ParseIf(int line)
    {
        List<(Expression?, Block)> branches = [];
        do
        {
            var condition = Expressions.Parse();
            lexer.Expect("then");
            branches.Add((condition, ParseBlock()));
        }
        while (lexer.Accept("elseif"));
        if (lexer.Accept("else"))
            branches.Add((null, ParseBlock()));
        lexer.ExpectClosing("end", "if", line);
        return new If([.. branches]);
    }

    private ConditionalLoop ParseWhile(int line)
    {
        var start = lexer.Count;
        var condition = Expressions.Parse();
        return new ConditionalLoop(condition, lexer.Count - start, ParseLoopBody("while", line), isRepeat: false);
    }

    /// <summary>The condition can use the local variables of the body.</summary>
    private ConditionalLoop ParseRepeat(int line)
    {
        var visible = Scope.VisibleCount;
        Scope.LoopDepth++;
        var body = ParseBlock(keepsLocals: true);
        Scope.LoopDepth--;
        lexer.ExpectClosing("until", "repeat", line);
        var start = lexer.Count;
        var condition = Expressions.Parse();
        Scope.Truncate(visible);
        return new ConditionalLoop(condition, lexer.Count - start, body, isRepeat: true);
    }

    private Statement ParseFor(int line)
    {
        var visible = Scope.VisibleCount;
        var names = ParseNames();
        var isNumeric = names.Count == 1 && lexer.Accept("=");
        if (!isNumeric && !lexer.Accept("in"))
            throw lexer.ErrorNear(names.Count == 1 ? "'=' or 'in' expected" : "'in' expected");
        var values = Expressions.ParseList(countMax: isNumeric ? 3 : int.MaxValue);
        if (isNumeric && values.Length == 1)
            throw lexer.ErrorNear("',' expected");
        Local[] variables = [.. names.Select(Scope.Declare)];
        var body = ParseLoopBody("for", line);
        Scope.Truncate(visible);
        return isNumeric
            ? new NumericFor(variables[0], values, body, line)
            : new GenericFor(variables, values, body, line);
    }

    private Block ParseLoopBody(string opening, int line)
    {
        lexer.Expect("do");
        Scope.LoopDepth++;
        var body = ParseBlockAndEnd(opening, line);
        Scope.LoopDepth--;
        return body;
    }

    private Assignment ParseNamedFunction(int line)
    {
        var target = Expressions.ParseVariable();
        var isMethod = false;
        for (var links = 1; !isMethod && lexer.Kind is "." or ":"; links++)
        {
            isMethod = lexer.Kind == ":";
            lexer.Advance();
            target = new Indexed(Expressions.Chain(target, links), new Constant(lexer.ExpectName()), line);
        }
        return new Assignment([target], [ParseFunction(line, isMethod)]);
    }

    private Statement ParseLocal(int line)
    {
        if (lexer.Accept("function"))
            return new LocalFunction(Scope.Declare(lexer.ExpectName()), ParseFunction(line));
        var names = ParseNames();
        var values = lexer.Accept("=") ? Expressions.ParseList() : [];
        return new LocalDeclaration([.. names.Select(Scope.Declare)], values);
    }

    private List<string> ParseNames()
    {
        List<string> names = [lexer.ExpectName()];
        while (lexer.Accept(","))
            names.Add(lexer.ExpectName());
        return names;
    }
}
