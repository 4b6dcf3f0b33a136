// What POST /sources/NAME takes: rows as JSON, an object a line, or as CSV. A request is taken whole or not at all.
internal import Base
internal import Columnar
internal import Connectors
internal import Doorway
internal import DuckDBKit
internal import PostgresInput
internal import ValueFormats

struct RowsRequest {
    private let name: String
    private let format: RecordFormat
    private let ignoresUnknown: Bool
    /// As UTF-8.
    private let body: [UInt8]

    init(_ request: HTTPRequest) throws(LeibrixError) {
        guard let name = HTTPPaths.unescaped(request.path.dropFirst(HTTPPaths.sources.count)), !name.isEmpty,
            !name.utf8.contains(0)
        else {
            throw LeibrixError(.protocolViolation, "the path names no source", hint: "POST /sources/NAME")
        }
        self.name = name
        let parts = (request.values("content-type").first ?? "").lowercased().split(separator: ";").map { $0.filter { $0 != " " && $0 != "\"" } }
        var settings: [String: String] = [:]
        for part in parts.dropFirst() {
            let pair = part.split(separator: "=", maxSplits: 1).map(String.init)
            if pair.count == 2 { settings[pair[0]] = pair[1] }
        }
        ignoresUnknown = settings["unknown"] == "ignore"
        body = try Self.text(request.body, settings["charset"])
        switch parts.first {
        case "application/x-ndjson", "application/jsonl", "application/json": format = .json
        case "text/csv": format = .csv(try Self.style(settings))
        default:
            throw LeibrixError(
                .protocolViolation, "the body must be declared as rows",
                hint: "Send Content-Type: application/x-ndjson (an object a line) or text/csv (with a line of names, or header=absent).")
        }
    }

    private static func text(_ body: [UInt8], _ charset: String?) throws(LeibrixError) -> [UInt8] {
        let encoding = try TextEncoding.of(body, named: charset)
        if encoding.isUTF8, encoding.mark == 0 { return body }
        var text: [UInt8] = []
        let used = try encoding.decode(body[encoding.mark...], into: &text)
        guard encoding.mark + used == body.count else { throw LeibrixError(.invalidValue, "the body ends within a letter", hint: "Send all of it.") }
        return text
    }

    /// What a file cannot tell by itself.
    private static func style(_ settings: [String: String]) throws(LeibrixError) -> RecordFormat.CSVStyle {
        var style = RecordFormat.CSVStyle(hasHeader: settings["header"] != "absent")
        if let text = settings["decimal"] {
            guard let mark = RecordFormat.CSVStyle.decimalMark(text) else { throw unknownSetting("decimal", "point or comma") }
            style.decimal = mark
        }
        if let text = settings["dates"] {
            guard let order = RecordFormat.DateOrder(rawValue: text) else { throw unknownSetting("dates", "dmy or mdy") }
            style.dates = order
        }
        return style
    }

    private static func unknownSetting(_ name: String, _ values: String) -> LeibrixError {
        LeibrixError(.protocolViolation, "\(name) of the Content-Type is \(values)", hint: "For example text/csv; \(name)=\(values.prefix { $0 != " " }).")
    }

    /// Pushes the rows; they are durable when it returns their number, with the names that are no column
    /// ("ignored") and the columns that a CSV header lacks ("missing"), if there are any.
    func push<Session: DoorSession>(into session: Session) async throws(LeibrixError) -> (
        rows: Int, names: [JSON.Member]
    ) {
        let statement = try await session.prepare(StatementText(sql: "COPY \(sqlIdentifier(name)) FROM STDIN"), parameterTypes: [])
        guard case .copyIn(_, let columns) = statement.outcome else { throw LeibrixError(.notSupported, "\"\(name)\" takes no rows") }
        let coding: ValueCoding = ValueCoding(settings: session.takeParameterStatus())
        let (batches, omitted, names) = try rows(
            columns.map { DataType.Field($0.name, BatchBuilder.holds($0.type) ? $0.type : .varchar) }, zone: coding.zone
        )
        let execution = try await session.execute(statement, parameters: []).finished()
        do throws(LeibrixError) {
            execution.useDefaults(for: omitted)
            for batch in batches { try await execution.copy(try Self.values(batch, columns, coding)) }
            try await execution.endCopy()
        } catch {
            await execution.close().finished()
            throw error
        }
        await execution.close().finished()
        try await session.endImplicitTransaction(failed: false).finished()
        return (batches.reduce(0) { $0 + $1.rowCount }, names)
    }

    /// Tables have more types than sources. Those were read as texts, and are now what they would be as parameters.
    private static func values(_ batch: Batch, _ columns: [ResultColumn], _ coding: ValueCoding) throws(LeibrixError)
        -> [[Value]]
    {
        var rows = (0..<batch.rowCount).map { batch.row($0) }
        for (place, column) in columns.enumerated() where !BatchBuilder.holds(column.type) {
            for row in rows.indices {
                guard case .string(let text) = rows[row][place] else { continue }
                let array = text.hasPrefix("[") ? try? JSON.parse(utf8: Array(text.utf8), keepsDigits: true) : nil
                rows[row][place] = try QueryRequest.value(array ?? .string(text), column.type, coding)
            }
        }
        return rows
    }

    private func rows(_ columns: [DataType.Field], zone: TimeZone) throws(LeibrixError) -> (
        batches: [Batch], omitted: OmittedValues, names: [JSON.Member]
    ) {
        let decoder = try RecordDecoder(format, columns, ignoresUnknown: ignoresUnknown)
        let builder = try BatchBuilder(columns.map(\.type))
        builder.zone = zone
        var batches: [Batch] = []
        var bad: [String] = []
        var next = 0
        var omitted: OmittedValues = OmittedValues(columnCount: columns.count)
        var rowsTaken: Int = 0
        decoder.intercept = { column, _ in
            omitted.markGiven(row: rowsTaken + builder.count, column: column)
            return .standard
        }
        while true {
            next = try decoder.decode(body, from: next, isLast: true, into: builder) { index, reason, _ in
                let line = decoder.lines(body[..<index]) + 1
                if bad.count < 10 { bad.append("line \(line): \(reason)") }
            }
            guard let batch = builder.take() else { break }
            batches.append(batch)
            rowsTaken += batch.rowCount
        }
        guard bad.isEmpty else {
            throw LeibrixError(
                .invalidValue, "records of the body do not read, and none was taken", detail: bad.joined(separator: "\n"),
                hint: "Mend or leave out those records, and send the rest again.")
        }
        let names = [("ignored", decoder.extra), ("missing", decoder.missing)].filter { !$1.isEmpty }
        for column in decoder.header ?? [] where column >= 0 {
            for row in 0..<rowsTaken { omitted.markGiven(row: row, column: column) }
        }
        omitted.rowCount = rowsTaken
        return (batches, omitted, names.map { JSON.Member($0, .array($1.map(JSON.string))) })
    }
}
