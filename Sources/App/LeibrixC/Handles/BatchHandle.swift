// The immutable handles.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Leibrix

final class SchemaHandle: Handle, Sendable {
    let fields: [DataType.Field]

    init(_ fields: [DataType.Field]) { self.fields = fields }
}

final class BatchHandle: Handle, Sendable {
    let fields: [DataType.Field]
    let rows: Batch

    init(_ fields: [DataType.Field], _ rows: Batch) { (self.fields, self.rows) = (fields, rows) }

    /// The values of a statement's parameters; none for NULL.
    static func parameters(_ pointer: OpaquePointer?) throws(LeibrixError) -> [Parameter] {
        guard let rows = try? unsafe from(pointer).rows else { return [] }
        guard rows.rowCount == 1 else {
            throw LeibrixError(
                .invalidValue, "a batch of parameters has \(rows.rowCount) rows", hint: "Give exactly one row.")
        }
        return rows.columns.map { column in
            switch column.value(at: 0) {
            case .string(let text): .text(text)
            // These fit many types, and producers rarely know which is meant.
            case let value where value == .null || value == .list([]): .value(value, nil)
            case let value: .value(value, column.type)
            }
        }
    }
}

final class ResultHandle: Handle, Sendable {
    let fields: [DataType.Field]
    let batches: [Batch]

    init(_ fields: [DataType.Field], _ batches: [Batch]) { (self.fields, self.batches) = (fields, batches) }
}
