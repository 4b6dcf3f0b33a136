package import Base
internal import Catalog
package import Columnar
package import SQLPlanning
internal import TableEngine

extension PointRun {
    /// The answer of a SELECT; nil when the rows are too many for an index.
    package mutating func select(_ plan: PointSelect, _ layout: PointLayout) throws(LeibrixError) -> Batch? {
        if let join = plan.join { return try select(plan, join, layout) }
        let limit = try count(plan.limit, "LIMIT")
        let offset = try count(plan.offset, "OFFSET") ?? 0
        guard let table = plan.source.target else {
            let batch = PointBatch(layout, capacity: 1)
            let isTrue = try plan.source.filter.map { (filter) throws(LeibrixError) in try value(filter).isTrue } ?? true
            if isTrue, offset == 0, limit != 0 { try appendRow(plan.outputs, to: batch) }
            return batch.finish()
        }
        if plan.isCount { return try rows(plan.source, limit: nil).map { Self.batch(count: $0.count, layout) } }
        let wanted = plan.order.isEmpty ? limit.map { $0.addingReportingOverflow(offset) }.flatMap { $0.overflow ? nil : $0.partialValue } : nil
        if case .keys(let keys) = plan.source.access, keys.list == nil, plan.limit == nil, plan.offset == nil {
            let handle = try tables.index(keys.index, of: table.id)
            let batch = PointBatch(layout, capacity: 1)
            if let row = try row(keys, handle, plan.source.filter) { try appendRow(plan.outputs, of: row, handle, to: batch) }
            return batch.finish()
        }
        if limit == 0 { return PointBatch(layout, capacity: 0).finish() }
        guard var rows = try rows(plan.source, limit: wanted) else { return nil }
        if !plan.order.isEmpty { rows = try sorted(rows, plan.order, table.id) }
        let batch = PointBatch(layout, capacity: rows.count)
        try appendRows(plan.outputs, of: rows.dropFirst(offset).prefix(limit ?? .max), table.id, to: batch)
        return batch.finish()
    }

    static func batch(count: Int, _ layout: PointLayout) -> Batch {
        let batch = PointBatch(layout, capacity: 1)
        batch.append(0, bits: UInt128(count))
        batch.endRow()
        return batch.finish()
    }

    /// NULL is no limit, as is none.
    private mutating func count(_ program: ScalarProgram?, _ clause: String) throws(LeibrixError) -> Int? {
        guard let program, case .integer(let number) = try value(program) else { return nil }
        guard number >= 0 else {
            throw LeibrixError(
                .invalidOption, "\(clause) must not be negative", hint: "Give a number of rows.", sqlState: clause == "LIMIT" ? "2201W" : "2201X")
        }
        return Int(number)
    }

    private mutating func sorted(_ rows: [RowID], _ order: [PointOrder], _ table: TableID) throws(LeibrixError) -> [RowID] {
        var keyed: [(row: RowID, keys: [Scalar])] = []
        for row in rows {
            var run = self
            let context = context
            let keys = try run.tables.withValues(table, row) { (view) throws(LeibrixError) -> [Scalar] in
                var keys: [Scalar] = []
                for key in order { keys.append(try key.program.evaluate(view, context, &run.frame)) }
                return keys
            }
            self = run
            if let keys { keyed.append((row, keys)) }
        }
        return keyed.sorted { a, b in
            for (place, key) in order.enumerated() {
                let order = key.order(a.keys[place], b.keys[place])
                if order != 0 { return order < 0 }
            }
            return false
        }.map(\.row)
    }

    // MARK: Outputs

    private mutating func appendRow(_ outputs: [PointOutput], to batch: PointBatch) throws(LeibrixError) {
        for (place, output) in outputs.enumerated() {
            guard case .program(let program) = output.source else { throw LeibrixError(.internal, "a column without a table") }
            try batch.append(place, try value(program), output.type)
        }
        batch.endRow()
    }

    mutating func appendRows(
        _ outputs: [PointOutput], of rows: ArraySlice<RowID>, _ table: TableID, to batch: PointBatch
    ) throws(LeibrixError) {
        try tables.forEachRow(table, rows) { (view) throws(LeibrixError) in
            try Self.append(outputs, view, context, &frame, to: batch)
        }
    }

    /// As from the table, of a row that was found through an index.
    mutating func appendRow(
        _ outputs: [PointOutput], of row: RowID, _ handle: IndexHandle, to batch: PointBatch
    ) throws(LeibrixError) {
        try tables.withRow(handle, row) { (view) throws(LeibrixError) in
            try Self.append(outputs, view, context, &frame, to: batch)
        }
    }

    private static func append(
        _ outputs: [PointOutput], _ view: borrowing RowView, _ context: ScalarContext, _ frame: inout ScalarFrame, to batch: PointBatch
    ) throws(LeibrixError) {
        for place in outputs.indices {
            switch outputs[place].source {
            case .column(let column): batch.append(place, view, column)
            case .program(let program): try batch.append(place, try program.evaluate(view, context, &frame), outputs[place].type)
            }
        }
        batch.endRow()
    }
}

extension TableTransaction {
    /// Reads a row that this statement has found.
    func withValues<T>(_ table: TableID, _ row: RowID, _ body: (borrowing RowView) throws(LeibrixError) -> T) throws(LeibrixError) -> T? {
        var outcome: Result<T, LeibrixError>?
        _ = try withRow(table, row) { view in
            do throws(LeibrixError) { outcome = .success(try body(view)) } catch { outcome = .failure(error) }
        }
        return try outcome?.get()
    }
}

extension PointBatch {
    /// A column of the table of the output's own type.
    func append(_ place: Int, _ view: borrowing RowView, _ column: Int) {
        if view.isNull(column) { return appendNull(place) }
        if isList(place) { return append(place, list: view.value(column)) }
        if isText(place) { return view.withBytes(column) { append(place, bytes: $0) } }
        append(place, bits: view.bits(column, width: width(place)))
    }

    func append(_ place: Int, _ value: Scalar, _ type: DataType) throws(LeibrixError) {
        switch value {
        case .null: appendNull(place)
        case .boolean(let flag): append(place, bits: flag ? 1 : 0)
        case .integer(let number): append(place, bits: UInt128(truncatingIfNeeded: number))
        case .double(let number):
            if case .real = type.base {
                append(place, bits: UInt128(Float(number).bitPattern))
            } else {
                append(place, bits: UInt128(number.bitPattern))
            }
        case .wide(let digits): append(place, bits: UInt128(truncatingIfNeeded: digits))
        case .string(let text):
            if case .varchar = type.base {
                append(place, bytes: text.utf8.span)
            } else {
                try append(place, Value.string(text), type)
            }
        case .interval(let months, let days, let micros):
            let low = UInt128(UInt32(bitPattern: months)) | UInt128(UInt32(bitPattern: days)) << 32
            append(place, bits: low | UInt128(UInt64(bitPattern: micros)) << 64)
        case .other(let value): try append(place, value, type)
        }
    }

    /// A boxed value, as a column of the type holds it.
    package func append(_ place: Int, _ value: Value, _ type: DataType) throws(LeibrixError) {
        if value.isNull { return appendNull(place) }
        if isList(place) { return append(place, list: value) }
        switch (value, type.base) {
        case (.string(let text), .bit): append(place, bytes: Value.bitBytes(text).span)
        case (.string(let text), .varchar): append(place, bytes: text.utf8.span)
        case (.blob(let bytes), .blob): append(place, bytes: bytes.span)
        case (_, let stored):
            guard !isText(place), let bits = value.physicalBits(stored) else {
                throw LeibrixError(.typeMismatch, "a result of type \(type) cannot hold \(value)")
            }
            append(place, bits: bits)
        }
    }
}
