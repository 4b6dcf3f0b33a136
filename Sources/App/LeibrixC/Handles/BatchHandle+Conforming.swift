internal import Base
internal import Columnar
internal import Connectors
internal import DuckDBKit

extension BatchHandle {
    /// The rows with a source's columns. Only columns of another type are copied, by the rules of connectors.
    func conformed(to targets: [DataType.Field]) throws(LeibrixError) -> Batch {
        if fields == targets { return rows }
        let owner = Parts([rows])
        var columns: [Column] = []
        for (index, target) in zip(try positions(of: targets), targets) {
            let column = rows.columns[index]
            let converted = column.type == target.type ? nil : try convert(column, to: target)
            if let converted { owner.batches.append(converted) }
            columns.append(converted?.columns[0] ?? column)
        }
        return Batch(rowCount: rows.rowCount, columns: columns, owner: owner)
    }

    private func positions(of targets: [DataType.Field]) throws(LeibrixError) -> [Int] {
        let names = fields.map(\.name)
        let named = targets.compactMap { target in
            names.firstIndex(of: target.name) ?? names.firstIndex { $0.lowercased() == target.name.lowercased() }
        }
        let found = names.allSatisfy(\.isEmpty) ? Array(names.indices) : named
        guard names.count == targets.count, Set(found).count == targets.count else {
            throw LeibrixError(
                .streamSchema, "the rows have the columns \(names), and the source has \(targets.map(\.name))",
                hint: "Give each column of the source once, and no others.")
        }
        return found
    }

    /// nil without rows.
    private func convert(_ column: Column, to target: DataType.Field) throws(LeibrixError) -> Batch? {
        let builder = try BatchBuilder([target.type], capacity: rows.rowCount)
        for row in 0..<rows.rowCount {
            builder.beginRow()
            do { try builder.set(0, column.value(at: row)) } catch {
                throw LeibrixError(
                    .streamSchema,
                    "the value in row \(row) does not fit column \"\(target.name)\" of type \(target.type)",
                    detail: String(column.value(at: row).duckDBLiteral.prefix(100)),
                    hint: "Correct the value, or cast the column before pushing it.")
            }
            builder.endRow()
        }
        return builder.take()
    }

    private final class Parts {
        var batches: [Batch]

        init(_ batches: [Batch]) { self.batches = batches }
    }
}
