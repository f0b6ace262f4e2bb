using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Dashboard;

/// <summary>A page in a real browser. Everything on it is found as a screen reader finds it, by role and name, and used
/// by mouse and keyboard.</summary>
internal sealed class BrowserPage : IAsyncDisposable
{
    public const string Browser = OutsidePrograms.Chromium;

    /// <summary>Returns the element's center, and discards the next click if it lands anywhere else.</summary>
    private const string PrepareClick = """
        function () {
          window.pendingClick = new AbortController();
          addEventListener('click', event => {
            if (this.contains(event.target)) return delete window.pendingClick;
            event.preventDefault();
            event.stopPropagation();
          }, { capture: true, once: true, signal: window.pendingClick.signal });
          this.scrollIntoView({ block: 'center', inline: 'center' });
          const { x, y, width, height } = this.getBoundingClientRect();
          return [x + width / 2, y + height / 2];
        }
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private readonly DirectoryInfo _profile;
    private readonly ToolProcess _browser;
    private readonly ClientWebSocket _socket = new();
    private readonly int _adminPort;
    private int _calls;

    private BrowserPage(int adminPort)
    {
        _adminPort = adminPort;
        _profile = Directory.CreateTempSubdirectory("shardstore-browser-");
        // Its own sandbox needs a user that is not root.
        _browser = ToolProcess.Start(
            Browser, "--headless", "--no-sandbox", "--disable-gpu", "--window-size=1400,1000",
            "--disable-background-networking", "--disable-component-update", "--no-first-run",
            "--remote-debugging-port=0", $"--user-data-dir={_profile.FullName}", "about:blank");
    }

    public static async Task<BrowserPage> OpenAsync(int adminPort, string path = "/")
    {
        var page = new BrowserPage(adminPort);
        try
        {
            await page.ConnectAsync();
            await page.GoAsync(path);
            return page;
        }
        catch
        {
            await page.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns once the new document has replaced the old one. The browser cancels its connection attempts
    /// whenever an address of the machine changes, as it does when another test starts a container.</summary>
    public Task GoAsync(string path) => Waiting.UntilAsync(
        async () =>
        {
            var url = $"http://127.0.0.1:{_adminPort}{path}";
            var answer = await CallAsync("Page.navigate", new JsonObject { ["url"] = url });
            return $"{answer["errorText"]}" != "net::ERR_NETWORK_CHANGED";
        },
        Patience, () => "the machine's network keeps changing");

    /// <summary>Makes the requests for these URLs fail, and no others.</summary>
    public async Task BlockAsync(params string[] patterns)
    {
        await CallAsync("Network.enable", []);
        var urls = new JsonArray([.. patterns.Select(pattern => (JsonNode)pattern)]);
        await CallAsync("Network.setBlockedURLs", new JsonObject { ["urls"] = urls });
    }

    public Task ResizeAsync(int width, int height) => CallAsync(
        "Emulation.setDeviceMetricsOverride",
        new JsonObject { ["width"] = width, ["height"] = height, ["deviceScaleFactor"] = 1, ["mobile"] = false });

    /// <summary>Waits until every panel has loaded and the text of the page matches all patterns.</summary>
    public async Task<string> WaitMatchAsync(params string[] patterns)
    {
        const string loadedText = "document.querySelector('[aria-busy]') ? '' : document.body?.innerText ?? ''";
        var (seen, missing) = ("", patterns);
        await Waiting.UntilAsync(
            async () =>
            {
                seen = await ReadAsync(loadedText);
                missing = [.. patterns.Where(pattern => !Regex.IsMatch(seen, pattern))];
                return missing.Length == 0;
            },
            Patience, () => $"the page does not match '{string.Join("', '", missing)}':\n{seen}");
        return seen;
    }

    /// <summary>Drags the mouse across the middle half of an element.</summary>
    public async Task DragAcrossAsync(string selector)
    {
        var box = JsonNode.Parse(
            await RunAsync($"JSON.stringify(document.querySelector('{selector}').getBoundingClientRect())"))!;
        (string, double)[] steps =
            [("mouseMoved", 0.25), ("mousePressed", 0.25), ("mouseMoved", 0.75), ("mouseReleased", 0.75)];
        foreach (var (type, share) in steps)
        {
            await CallAsync("Input.dispatchMouseEvent", new JsonObject
            {
                ["type"] = type,
                ["x"] = (double)box["x"]! + (share * (double)box["width"]!),
                ["y"] = (double)box["y"]! + ((double)box["height"]! / 2),
                ["button"] = "left",
                ["clickCount"] = 1,
            });
        }
    }

    /// <summary>What there is to read, as it is laid out; nothing while the page is loaded anew.</summary>
    public Task<string> TextAsync() => ReadAsync("document.body?.innerText ?? ''");

    public async Task WaitTextAsync(string text)
    {
        var seen = "";
        await Waiting.UntilAsync(
            async () => (seen = await TextAsync()).Contains(text, StringComparison.Ordinal), Patience,
            () => $"the page does not say '{text}':\n{seen}");
    }

    /// <summary>The value of an expression, or what its promise comes to.</summary>
    public async Task<string> RunAsync(string script)
    {
        var answer = await CallAsync("Runtime.evaluate", new JsonObject
        {
            ["expression"] = script,
            ["awaitPromise"] = true,
            ["returnByValue"] = true,
        });
        Assert.True(answer["exceptionDetails"] is null, $"{script}: {answer}");
        return $"{answer["result"]!["value"]}";
    }

    public Task ClickButtonAsync(string name) => ClickAsync("button", name);

    public Task ClickLinkAsync(string name) => ClickAsync("link", name);

    /// <summary>Fills in a field, whatever it held.</summary>
    public async Task FillAsync(string name, string value, string role = "textbox")
    {
        await ClickAsync(role, name);
        await RunAsync("document.activeElement.select()");
        await CallAsync("Input.insertText", new JsonObject { ["text"] = value });
    }

    /// <summary>Chooses from a list by its first letters, as one does by keyboard.</summary>
    public async Task ChooseAsync(string name, string option)
    {
        await CallAsync("DOM.focus", new JsonObject { ["backendNodeId"] = await FindAsync("combobox", name) });
        foreach (var letter in option)
            await CallAsync("Input.dispatchKeyEvent", new JsonObject { ["type"] = "char", ["text"] = $"{letter}" });
    }

    public Task PressEnterAsync() => PressKeyAsync("Enter", 13);

    public async Task PressKeyAsync(string key, int code)
    {
        foreach (var type in new[] { "keyDown", "keyUp" })
        {
            await CallAsync("Input.dispatchKeyEvent", new JsonObject
            {
                ["type"] = type,
                ["key"] = key,
                ["windowsVirtualKeyCode"] = code,
                ["text"] = type == "keyDown" && key == "Enter" ? "\r" : "",
            });
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_socket.State == WebSocketState.Open)
        {
            await CallAsync("Browser.close", []);
            await _browser.WaitAsync(Patience);
        }
        _socket.Dispose();
        await _browser.DisposeAsync();
        _profile.Delete(recursive: true);
    }

    /// <summary>The value of an expression, or an empty string while the page reloads.</summary>
    private async Task<string> ReadAsync(string script)
    {
        try
        {
            return await RunAsync(script);
        }
        catch (InvalidOperationException gone) when (gone.Message.Contains("navigated", StringComparison.Ordinal))
        {
            return "";
        }
    }

    private async Task ConnectAsync()
    {
        var file = Path.Combine(_profile.FullName, "DevToolsActivePort");
        string[] lines = [];
        await Waiting.UntilAsync(
            () => File.Exists(file) && (lines = File.ReadAllLines(file)).Length == 2, Patience,
            () => $"the browser does not start:\n{_browser.Errors}");
        using var http = new HttpClient();
        JsonNode? page = null;
        await Waiting.UntilAsync(
            async () =>
            {
                var pages = JsonNode.Parse(await http.GetStringAsync($"http://127.0.0.1:{lines[0]}/json/list"));
                page = pages!.AsArray().FirstOrDefault(one => $"{one!["type"]}" == "page");
                return page is not null;
            },
            Patience, () => "the browser has no page");
        await _socket.ConnectAsync(new Uri($"{page!["webSocketDebuggerUrl"]}"), CancellationToken.None);
    }

    /// <summary>The page grows while its sections load, so an element can move away before the click arrives.</summary>
    private Task ClickAsync(string role, string name) => Waiting.UntilAsync(
        async () => await TryClickAsync(await FindAsync(role, name)), Patience,
        () => $"no click reaches the {role} '{name}'");

    private async Task<bool> TryClickAsync(long node)
    {
        var element = await CallAsync("DOM.resolveNode", new JsonObject { ["backendNodeId"] = node });
        var center = await CallAsync("Runtime.callFunctionOn", new JsonObject
        {
            ["objectId"] = $"{element["object"]!["objectId"]}",
            ["functionDeclaration"] = PrepareClick,
            ["returnByValue"] = true,
        });
        foreach (var type in new[] { "mousePressed", "mouseReleased" })
        {
            await CallAsync("Input.dispatchMouseEvent", new JsonObject
            {
                ["type"] = type,
                ["x"] = (double)center["result"]!["value"]![0]!,
                ["y"] = (double)center["result"]!["value"]![1]!,
                ["button"] = "left",
                ["clickCount"] = 1,
            });
        }
        return await ReadAsync("window.pendingClick?.abort(), 'pendingClick' in window ? 'missed' : ''") == "";
    }

    /// <summary>Waits for the one element of that role and name which can be used now.</summary>
    private async Task<long> FindAsync(string role, string name)
    {
        JsonNode[] found = [];
        var seen = "";
        await Waiting.UntilAsync(
            async () =>
            {
                var document = await CallAsync("DOM.getDocument", new JsonObject { ["depth"] = 0 });
                var answer = await CallAsync("Accessibility.queryAXTree", new JsonObject
                {
                    ["backendNodeId"] = (long)document["root"]!["backendNodeId"]!,
                    ["role"] = role,
                    ["accessibleName"] = name,
                });
                found = [.. answer["nodes"]!.AsArray().Where(node => !(bool)node!["ignored"]!)!];
                if (found.Length != 1)
                    seen = await TextAsync();
                return found.Length == 1;
            },
            Patience, () => $"there are {found.Length} of {role} '{name}':\n{seen}");
        return (long)found[0]["backendDOMNodeId"]!;
    }

    private async Task<JsonNode> CallAsync(string method, JsonObject parameters)
    {
        using var deadline = new CancellationTokenSource(Patience);
        var id = ++_calls;
        var call = new JsonObject { ["id"] = id, ["method"] = method, ["params"] = parameters };
        await _socket.SendAsync(
            JsonSerializer.SerializeToUtf8Bytes(call), WebSocketMessageType.Text, endOfMessage: true, deadline.Token);
        while (true)
        {
            await using var message = WebSocketStream.CreateReadableMessageStream(_socket);
            var answer = (await JsonNode.ParseAsync(message, cancellationToken: deadline.Token))!;
            if (answer["id"] is not { } answered || (int)answered != id)
                continue;
            return answer["result"]
                ?? throw new InvalidOperationException($"{method}: {answer}");
        }
    }
}
