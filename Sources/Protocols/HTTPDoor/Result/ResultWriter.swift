internal import Base
internal import Columnar
internal import Doorway
internal import Reactor
internal import ValueFormats

/// Writes an execution's rows in the requested format, as fast as the client reads them.
struct ResultWriter {
    private let query: QueryRequest
    private let columns: [ResultColumn]
    private let body: AnswerBody
    private let coding = ValueCoding()
    private let csv: CSVWriter
    /// `"name": ` for each column.
    private let keys: [String]
    private(set) var rowCount = 0
    private(set) var isTruncated = false
    private var warnings: [LeibrixError] = []

    init(_ query: QueryRequest, _ columns: [ResultColumn], _ body: AnswerBody) throws(LeibrixError) {
        self.query = query
        self.columns = columns
        self.body = body
        csv = CSVWriter(escapesFormulas: query.format == .csv(escapesFormulas: true))
        keys = columns.map { JSON.string($0.name).text() + ": " }
        guard query.format != .ndjson || Set(keys).count == keys.count else {
            throw LeibrixError(
                .invalidName, "two columns have the same name, and a JSON object would keep only one",
                hint: "Name them with AS.")
        }
    }

    /// Before the rows.
    mutating func warn(_ warnings: [LeibrixError]) {
        self.warnings = warnings
        guard let value = WarningHeader.value(warnings) else { return }
        body.fields += [(WarningHeader.name, value), ("Access-Control-Expose-Headers", WarningHeader.name)]
    }

    mutating func writeRows(of execution: some DoorExecution) async throws(LeibrixError) {
        begin()
        let streams = execution.mayWait && query.format != .json
        while true {
            if streams { try await body.flushBeforeWaiting() }
            guard let batch = try await execution.next() else { return }
            if query.format == .arrow {
                body.plain.append(bytes: try ArrowMessage.rows(batch, as: columns, FormatContext()))
                try await body.flushIfFull()
                continue
            }
            for row in 0..<batch.rowCount {
                isTruncated = rowCount == query.rowsMax
                if isTruncated { return await execution.close().finished() }
                append(batch, row)
                rowCount += 1
                try await body.flushIfFull()
            }
        }
    }

    func end(tag: String, route: String?, elapsedNanos: UInt64) throws(LeibrixError) {
        let out = body.plain
        switch query.format {
        case .json:
            out.append("], \"rows_affected\": \(tag.split(separator: " ").last.flatMap { Int($0) } ?? 0)")
            if query.rowsMax != nil { out.append(", \"truncated\": \(isTruncated)") }
            if !warnings.isEmpty {
                let list: [JSON] = warnings.map {
                    ["message": .string($0.message), "detail": .optional($0.detail), "sqlstate": .string($0.sqlState)]
                }
                out.append(", \"warnings\": \(JSON.array(list).text())")
            }
            if query.wantsStatistics {
                let elapsedMS = Double(elapsedNanos / 1_000) / 1_000
                let statistics: JSON = [
                    "command": .string(tag), "route": .optional(route), "elapsed_ms": .number(elapsedMS),
                ]
                out.append(", \"statistics\": \(statistics.text())")
            }
            out.append("}\n")
        case .objects: out.append("]\n")
        case .object(let missing) where rowCount == 0:
            throw LeibrixError(.undefinedObject, missing, hint: "The same path without the name lists those that do.")
        case .command: out.append("{\"command\": \(JSON.string(tag).text())}\n")
        case .receipts: out.append("], \"command\": \(JSON.string(tag).text())}\n")
        case .arrow: out.append(bytes: ArrowMessage.end)
        case .ndjson, .csv, .object: break
        }
    }

    private func begin() {
        body.status = query.successStatus
        body.contentType = query.format.contentType
        switch query.format {
        case .json:
            let list = columns.map { column -> JSON in
                ["name": .string(column.name), "type": .string("\(column.type)")]
            }
            body.plain.append("{\"columns\": \(JSON.array(list).text()), \"rows\": [")
        case .objects: body.plain.append("[")
        case .receipts: body.plain.append("{\"datasets\": [")
        case .csv: csv.appendHeader(columns.map(\.name), to: body.plain)
        case .arrow: body.plain.append(bytes: ArrowMessage.schema(columns))
        case .ndjson, .object, .command: break
        }
    }

    private func append(_ batch: Batch, _ row: Int) {
        switch query.format {
        case .json: appendJSON(batch, row, between: (rowCount == 0 ? "[" : ", [", "]"), isKeyed: false)
        case .objects, .receipts:
            appendJSON(batch, row, between: (rowCount == 0 ? "{" : ", {", "}"), isKeyed: true)
        case .ndjson, .object: appendJSON(batch, row, between: ("{", "}\n"), isKeyed: true)
        case .csv: csv.append(batch, row, to: body.plain)
        case .arrow, .command: break
        }
    }

    private func appendJSON(_ batch: Batch, _ row: Int, between marks: (open: String, close: String), isKeyed: Bool) {
        let (out, start) = (body.plain, body.plain.count)
        out.append(marks.open)
        for (index, column) in batch.columns.enumerated() {
            if index > 0 { out.append(", ") }
            if isKeyed { out.append(keys[index]) }
            coding.appendJSON(column, row, to: out, exactTexts: query.exactTexts)
        }
        // Values of type json keep their white space, and a line break in one would split the row.
        if isKeyed { for index in start..<out.count where out[index] < 32 { out.put(integer: UInt8(32), at: index) } }
        out.append(marks.close)
    }
}
