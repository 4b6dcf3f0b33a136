// One page without scripts or links. Every text from the input or a server goes through `escaped`.
internal import Glibc

extension Report {
    private static let chartRowsMax: Int = 30

    package var html: String {
        let tiles: [String] = counts.filter { $0.count > 0 || $0.outcome.isFailure }.map { outcome, count in
            "<li class='\(count == 0 ? "quiet" : outcome.tone)'><b>\(count)</b>\(outcome.rawValue)</li>"
        }
        return """
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
            <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
            <title>Leibrix and PostgreSQL: \(escaped(input))</title><style>\(Self.style)</style></head>
            <body><h1>\(headline)</h1>
            <p class="quiet">\(escaped(input)) on PostgreSQL (\(escaped(postgres))) and Leibrix (\(escaped(leibrix)))</p>
            <ul class="tiles">\(tiles.joined())</ul>
            \(paragraphs(notes, class: "note"))\(chart)
            <h2>Answers</h2><div class="scroll"><table class="shapes"><thead>
            <tr><th colspan="4"></th><th colspan="2">First run, ms</th><th colspan="2">After learning, ms</th><th></th></tr>
            <tr><th>#</th><th class="text">Outcome</th><th class="text">Query</th><th>Calls</th><th>PostgreSQL</th>
            <th>Leibrix</th><th>PostgreSQL</th><th>Leibrix</th><th>Leibrix is</th></tr></thead>
            \(gravestFirst.map(Self.rows).joined(separator: "\n"))
            </table></div>\(paragraphs(skipSummary, class: "quiet"))</body></html>

            """
    }

    /// Bars go both ways from the middle on one logarithmic scale, so a loss looks as large as the same gain.
    private var chart: String {
        var shown = timed.sorted { $0.learned.speedup > $1.learned.speedup }
        if shown.isEmpty { return "" }
        let half: Int = Self.chartRowsMax / 2
        let isCut: Bool = shown.count > Self.chartRowsMax
        if isCut { shown.removeSubrange(half..<shown.count - half) }
        let decades: Double = shown.flatMap { [$0.first, $0.learned] }.reduce(1) {
            max($0, abs(log10($1.speedup)).rounded(.up))
        }
        func bar(_ timing: Timing, _ attributes: String) -> String {
            let length: Double = 50 * log10(timing.speedup) / decades
            return "<rect class='\(timing.tone)' x='\(Timing.rounded(50 + min(length, 0)))%' "
                + "width='\(Timing.rounded(abs(length)))%' \(attributes)><title>\(timing.change)</title></rect>"
        }
        let grid: [String] = stride(from: -decades, through: decades, by: 1).map { step in
            let x: String = Timing.rounded(50 + 50 * step / decades)
            return "<line x1='\(x)%' x2='\(x)%' y2='100%' class='\(step == 0 ? "middle" : "")'/>"
        }
        let bars: [String] = shown.map { shape, first, learned in
            """
            <code>#\(shape.number) \(escaped(Self.shortened(shape.title, to: 120)))</code>
            <svg role="img" aria-label="At first \(first.change), then \(learned.change)">\(grid.joined())
            \(bar(first, "y='4' height='5' opacity='.4'"))\(bar(learned, "y='10' height='13'"))</svg>
            <span class="\(learned.tone)">\(learned.change)</span>
            """
        }
        let end = Int(pow(10, decades).rounded())
        return """
            <h2>Speed</h2>\(paragraphs(speedSummary, class: ""))<div class="chart"><span></span>
            <div class="axis quiet"><span>\(end)× slower</span><span>\(end)× faster</span></div><span></span>
            \(bars.joined())</div>
            <p class="quiet">Thin bars are first runs, and thick bars are runs after learning. Leibrix's result cache was off.
            Different and refused shapes are left out. \(isCut ? "These are the \(half) best and the \(half) worst." : "")</p>
            """
    }

    private static func rows(_ shape: ShapeResult) -> String {
        let finding: Finding = shape.finding
        let explanation: String? = finding.explanation.map { $0 + "." }
        let remarks: String =
            paragraphs([explanation].compactMap { $0 }, class: "cause") + (finding.row.map(table) ?? "")
            + paragraphs([finding.cure].compactMap { $0 }, class: "quiet")
        return """
            <tbody><tr><td>\(shape.number)</td>
            <td class="text \(finding.outcome.tone)"><b>\(finding.outcome.rawValue)</b></td>
            <td class="text query"><details><summary><code>\(escaped(shortened(shape.title, to: 120)))</code></summary>
            <pre>\(escaped(([shape.sample.sql] + shape.context).joined(separator: "\n\n")))</pre></details></td>
            <td>\(shape.calls)</td>\(shape.shownTimes.map { "<td>\($0)</td>" }.joined())
            <td class="\(finding.outcome.isFailure ? "quiet" : shape.learned?.tone ?? "")">\(shape.learned?.change ?? "")</td></tr>
            \(remarks.isEmpty ? "" : "<tr><td colspan='2'></td><td colspan='7' class='text remarks'>\(remarks)</td></tr>")</tbody>
            """
    }

    private static func table(_ row: RowDifference) -> String {
        func cells(_ own: [String?]?, _ other: [String?]?) -> String {
            guard let own else { return "<td class='bad' colspan='\(row.names.count)'>no such row</td>" }
            return zip(own, other ?? own).map { "<td class='\($0 == $1 ? "" : "bad")'>\(escaped(shortened($0)))</td>" }
                .joined()
        }
        return """
            <div class="scroll"><table class="row"><tr><th>Row \(row.number)</th>
            \(row.names.map { "<th>\(escaped($0))</th>" }.joined())</tr>
            <tr><th>PostgreSQL</th>\(cells(row.postgres, row.leibrix))</tr>
            <tr><th>Leibrix</th>\(cells(row.leibrix, row.postgres))</tr></table></div>
            """
    }

    private static let style: String = """
        :root { color-scheme: light dark; --line: #8884; --good: #0b7568; --bad: #c2361f; --unsure: #946200; --quiet: #646b78 }
        @media (prefers-color-scheme: dark) { :root { --good: #4cc9b8; --bad: #ff8a73; --unsure: #e5b54e; --quiet: #a0a7b4 } }
        body { font: 14px/1.5 system-ui, sans-serif; max-width: 1180px; margin: 32px auto; padding: 0 20px }
        h1 { font-size: 26px; margin: 0 } h2 { font-size: 18px; margin: 28px 0 6px } p { margin: 4px 0 }
        code, pre, .row td { font: 12.5px/1.5 ui-monospace, monospace } pre { white-space: pre-wrap; overflow-wrap: anywhere }
        .good { color: var(--good) } .bad { color: var(--bad) } .unsure { color: var(--unsure) }
        .quiet, th { color: var(--quiet) } .cause::first-letter { text-transform: uppercase }
        .tiles { display: flex; flex-wrap: wrap; gap: 10px; padding: 0; margin: 18px 0; list-style: none }
        .tiles li { flex: 1 0 120px; border: 1px solid var(--line); border-radius: 8px; padding: 8px 14px }
        .tiles b { display: block; font-size: 26px; line-height: 1.2 }
        .note { border-left: 3px solid var(--unsure); background: #8881; padding: 8px 12px }
        .chart { display: grid; grid-template-columns: minmax(0, 1fr) minmax(0, 1fr) auto; gap: 0 16px; align-items: center;
          margin: 10px 0 }
        .chart code, summary { overflow: hidden; text-overflow: ellipsis; white-space: nowrap } summary { cursor: pointer }
        .chart > span { text-align: right } .axis { display: flex; justify-content: space-between; font-size: 12px }
        svg { width: 100%; height: 27px; overflow: visible } rect { fill: currentColor }
        line { stroke: var(--line) } line.middle { stroke: var(--quiet) }
        .scroll { overflow-x: auto } table { border-collapse: collapse; font-variant-numeric: tabular-nums }
        th { font-size: 12px; font-weight: 500 } th, td { padding: 5px 8px; text-align: right; vertical-align: baseline;
          white-space: nowrap }
        .shapes { width: 100%; min-width: 900px } .shapes > tbody { border-top: 1px solid var(--line) }
        .text { text-align: left } .query { width: 100%; max-width: 0 }
        .remarks { white-space: normal; padding-top: 0; max-width: 0 }
        .row th, .row td { border: 1px solid var(--line); padding: 2px 10px; text-align: left; white-space: pre }
        .row .bad { font-weight: 700 }
        """
}

extension Outcome {
    fileprivate var tone: String {
        isFailure ? "bad" : self == .skipped ? "quiet" : self >= .reordered ? "good" : "unsure"
    }
}

extension Timing {
    fileprivate var tone: String { isGain ? "good" : isLoss ? "bad" : "quiet" }
}

private func paragraphs(_ texts: [String], class name: String) -> String {
    texts.map { "<p class='\(name)'>\(escaped($0))</p>" }.joined()
}

private func escaped(_ text: String) -> String {
    text.unicodeScalars.map { "&<>\"'".unicodeScalars.contains($0) ? "&#\($0.value);" : String($0) }.joined()
}
