// Parameters, Arrow results and COPY FROM.
package import Base
package import Doorway
internal import PostgresDoor
package import Reactor
internal import ValueFormats

extension RelayedSession {
    /// One execution's values in text format; nil is NULL.
    package typealias Parameters = [[UInt8]?]

    /// Type numbers of the parameters, and the columns if the statement returns rows.
    package func describe(_ sql: String, types: [UInt32] = []) async throws(LeibrixError) -> (
        parameters: [UInt32], columns: [ColumnDescription]?
    ) {
        try parse(sql, types)
        output.message("D") { $0.append(cString: "S") }
        output.message("S")
        try await submit()
        var (parameters, columns) = ([UInt32](), [ColumnDescription]?.none)
        while let type = try await next("t", or: "T") {
            if type == "T" {
                columns = try takeColumns()
                continue
            }
            let count = Int(rows.integer(at: 5, as: UInt16.self))
            parameters = (0..<count).map { rows.integer(at: 7 + 4 * $0, as: UInt32.self) }
            skip()
        }
        return (parameters, columns)
    }

    /// Runs a statement once for each set of values. A type of 0 is left to the server. Read the answer with
    /// `nextArrowMessage` or `drain`.
    package func execute(_ sql: String, types: [UInt32], _ sets: [Parameters], as arrow: CopyFormat.Arrow)
        async throws(LeibrixError)
    {
        try parse(sql, types)
        for values in sets {
            output.message("B") { out in
                // The unnamed portal and statement, and no parameter formats.
                out.append(integer: Int32(0))
                out.append(integer: UInt16(truncatingIfNeeded: values.count))
                for value in values {
                    out.append(integer: Int32(value?.count ?? -1))
                    out.append(bytes: value ?? [])
                }
                out.append(integer: Int16(1))
                out.append(integer: arrow.formatCode)
            }
            output.message("E") { $0.append(bytes: [0, 0, 0, 0, 0]) }
        }
        output.message("S")
        try await submit()
    }

    private func parse(_ sql: String, _ types: [UInt32]) throws(LeibrixError) {
        try Self.check(sql)
        output.message("P") { out in
            out.append(cString: "")
            out.append(cString: sql)
            out.append(integer: UInt16(truncatingIfNeeded: types.count))
            for type in types { out.append(integer: type) }
        }
    }

    /// The schema, then record batches, in Arrow's stream format; nil at the end.
    package func nextArrowMessage() async throws(LeibrixError) -> [UInt8]? {
        while try await next("d") != nil {
            let message = rows.bytes(at: 5, count: (rows.messageLength ?? 5) - 5)
            skip()
            if message != ArrowMessage.end { return message }
        }
        return nil
    }

    /// Runs COPY FROM STDIN. `fill` appends rows in text format, and returns false after the last.
    package func copy(_ sql: String, fill: (ByteBuffer) async throws(LeibrixError) -> Bool) async throws(LeibrixError) {
        try await submit(query: sql)
        guard try await next("G") != nil else { return }
        skip()
        let data = ByteBuffer()
        do throws(LeibrixError) {
            while try await fill(data) {
                output.message("d") { $0.append(bytes: data.bytes(at: 0, count: data.count)) }
                data.truncate(to: 0)
                try await flush()
            }
        } catch {
            output.message("f") { $0.append(cString: "the client's rows ended in an error") }
            try? await flush()
            try? await drain()
            throw error
        }
        output.message("c")
        try await flush()
        try await drain()
    }

    /// The rows that the statements of the last request changed.
    package var affectedRows: Int { tags.reduce(0) { $0 + ($1.split(separator: " ").last.flatMap { Int($0) } ?? 0) } }
}
