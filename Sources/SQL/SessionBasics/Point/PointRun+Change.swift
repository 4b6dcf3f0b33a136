package import Base
internal import Catalog
package import Columnar
package import SQLPlanning
internal import TableEngine

/// What a change did.
package struct PointChange: Sendable {
    package var rows: Int
    /// What RETURNING asks for.
    package var returned: Batch?
    /// The rows are too many for an index: nothing was done.
    package var isTooMany: Bool

    package var returnedRows: Int { returned?.rowCount ?? 0 }

    package init(rows: Int = 0, returned: Batch? = nil, isTooMany: Bool = false) {
        (self.rows, self.returned, self.isTooMany) = (rows, returned, isTooMany)
    }
}

extension PointRun {
    package mutating func update(_ plan: PointUpdate, _ layout: PointLayout) throws(LeibrixError) -> Attempt<PointChange> {
        guard let table = plan.source.target else { return .done(PointChange()) }
        guard let rows = try rows(plan.source, limit: nil) else { return .done(PointChange(isTooMany: true)) }
        guard !rows.isEmpty else { return .done(PointChange(returned: plan.returning.isEmpty ? nil : PointBatch(layout, capacity: 0).finish())) }
        let columns = plan.assignments.map(\.column)
        var values: [[Value]] = []
        try tables.forEachRow(table.id, rows[...]) { (view) throws(LeibrixError) in
            let new: [Value] = try self.values(plan.assignments, view, table)
            if !table.checks.isEmpty {
                let row: UpdatedRow = UpdatedRow(old: copy view, columns: columns, values: new)
                try requireChecks(row, table) { table.types.indices.map { row.assigned($0) ?? row.old.value($0) } }
            }
            values.append(new)
        }
        guard values.count == rows.count else { throw LeibrixError(.internal, "a row is gone while it is changed") }
        let outcome = try tables.update(table.id, rows, columns: columns, values: values)
        guard case .done = outcome else { return Attempt(outcome, PointChange()) }
        guard !plan.returning.isEmpty else { return .done(PointChange(rows: rows.count)) }
        let batch = PointBatch(layout, capacity: rows.count)
        try tables.forEachRow(table.id, rows[...]) { (view) throws(LeibrixError) in
            try append(
                plan.returning, UpdatedRow(old: copy view, columns: columns, values: values[batch.rows]), to: batch)
        }
        return .done(PointChange(rows: rows.count, returned: batch.finish()))
    }

    private mutating func values(
        _ assignments: [PointAssignment], _ row: some ScalarRow, _ table: PointTable
    ) throws(LeibrixError) -> [Value] {
        var values: [Value] = []
        values.reserveCapacity(assignments.count)
        for assignment in assignments {
            guard case .program(let program) = assignment.value else {
                throw LeibrixError(.internal, "a sequence in an assignment")
            }
            values.append(try table.fitted(program.evaluate(row, context, &frame), to: assignment.column))
        }
        try table.refuseNulls(values) { assignments[$0].column }
        return values
    }

    /// A CHECK holds unless it is false. `shown` gives the row for the error.
    private mutating func requireChecks(_ row: some ScalarRow, _ table: PointTable, shown: () -> [Value])
        throws(LeibrixError)
    {
        for (place, check) in table.checks.enumerated() {
            let result: Scalar = try check.evaluate(row, context, &frame)
            guard result.isNull || result.isTrue else {
                throw .checkViolated(table.definition.checks[place], table.definition, row: shown())
            }
        }
    }

    private mutating func requireChecks(_ row: [Value], _ table: PointTable) throws(LeibrixError) {
        if !table.checks.isEmpty { try requireChecks(ScalarArrayRow(row.map { Scalar($0) }), table) { row } }
    }

    private mutating func append(_ outputs: [PointOutput], _ row: UpdatedRow, to batch: PointBatch) throws(LeibrixError)
    {
        for place in outputs.indices {
            switch outputs[place].source {
            case .column(let column):
                if let value = row.assigned(column) {
                    try batch.append(place, value, outputs[place].type)
                } else {
                    batch.append(place, row.old, column)
                }
            case .program(let program):
                try batch.append(place, try program.evaluate(row, context, &frame), outputs[place].type)
            }
        }
        batch.endRow()
    }

    package mutating func delete(_ plan: PointDelete, _ layout: PointLayout) throws(LeibrixError) -> Attempt<PointChange> {
        guard let table = plan.source.target else { return .done(PointChange()) }
        guard let rows = try rows(plan.source, limit: nil) else { return .done(PointChange(isTooMany: true)) }
        var change = PointChange(rows: rows.count)
        if !plan.returning.isEmpty {
            let batch = PointBatch(layout, capacity: rows.count)
            try appendRows(plan.returning, of: rows[...], table.id, to: batch)
            change.returned = batch.finish()
        }
        return rows.isEmpty ? .done(change) : Attempt(try tables.delete(table.id, rows), change)
    }

    // MARK: INSERT

    package mutating func insert(_ plan: PointInsert, _ layout: PointLayout) throws(LeibrixError) -> Attempt<PointChange> {
        let table = plan.target
        var rows: [[Value]] = []
        for row in plan.rows {
            var values: [Value] = []
            values.reserveCapacity(row.count)
            for column in row.indices {
                switch row[column] {
                case .program(let program): values.append(try table.fitted(value(program), to: column))
                case .next(let sequence): values.append(.integer(try tables.nextValue(sequence)))
                }
            }
            try table.refuseNulls(values) { $0 }
            try requireChecks(values, table)
            rows.append(values)
        }
        let rule: ConflictRule = plan.conflict.map { .skip($0.index.map { [$0] }) } ?? .fail
        switch try tables.insert(table.id, rows: rows, conflicts: rule) {
        case .blocked(let other): return .blocked(by: other)
        case .changed: return .changed
        case .duplicate: throw LeibrixError(.internal, "a conflict was reported that was not asked for")
        case .done(let inserted, let skipped):
            var change = PointChange(rows: inserted)
            if plan.hasForeignKeys {
                let outcome: WriteOutcome = try requireReferenced(by: rows, except: Set(skipped), plan.table)
                guard outcome == .done else { return Attempt(outcome, change) }
            }
            if plan.returning.isEmpty, skipped.isEmpty { return .done(change) }
            let batch = plan.returning.isEmpty ? nil : PointBatch(layout, capacity: rows.count)
            let left = Set(skipped)
            for (place, row) in rows.enumerated() where batch != nil && !left.contains(place) {
                if let batch { try append(plan.returning, row, to: batch) }
            }
            if let conflict = plan.conflict, let assignments = conflict.assignments {
                if !skipped.isEmpty { try refuseTwice(rows, conflict, plan.table) }
                for place in skipped {
                    let attempt = try merge(rows[place], conflict, assignments, plan, batch)
                    guard case .done(let merged) = attempt else { return attempt }
                    change.rows += merged.rows
                }
            }
            change.returned = batch?.finish()
            return .done(change)
        }
    }

    private func requireReferenced(by rows: [[Value]], except skipped: Set<Int>, _ table: TableDefinition)
        throws(LeibrixError) -> WriteOutcome
    {
        for key in table.foreignKeys where !table.ignoresForeignKeys {
            let places: [Int] = key.columns.compactMap { table.position(ofAttribute: $0) }
            let values: [[Value]] = rows.indices.filter { !skipped.contains($0) }.map { row in
                places.map { rows[row][$0] }
            }
            let referring: [[Value]] = values.filter {
                key.isMatchFull ? !$0.allSatisfy(\.isNull) : !$0.contains(.null)
            }
            let outcome: WriteOutcome = try tables.requireReferenced(referring, key, table)
            guard outcome == .done else { return outcome }
        }
        return .done
    }

    /// Two rows of one key: the second would change what the first has just written.
    private func refuseTwice(_ rows: [[Value]], _ conflict: PointInsert.Conflict, _ table: TableDefinition) throws(LeibrixError) {
        guard let id = conflict.index, let columns = table.index(id)?.columns else { return }
        let places = columns.compactMap { table.position(ofAttribute: $0) }
        let handle = try tables.index(id, of: table.id)
        var seen: Set<IndexKey> = []
        for row in rows {
            guard let key = try handle.index.key(places.map { row[$0] }), !seen.insert(key).inserted else { continue }
            throw LeibrixError(
                .constraint, "ON CONFLICT DO UPDATE command cannot affect row a second time",
                hint: "Ensure that no rows proposed for insertion within the same command have duplicate constrained values.", sqlState: "21000")
        }
    }

    /// DO UPDATE: the row there is, followed by one with the assigned values.
    private mutating func merge(
        _ row: [Value], _ conflict: PointInsert.Conflict, _ assignments: [PointAssignment], _ plan: PointInsert, _ batch: PointBatch?
    ) throws(LeibrixError) -> Attempt<PointChange> {
        let table = plan.table
        guard let id = conflict.index, let index = table.index(id), let columns = index.columns else { return .done(PointChange()) }
        let handle = try tables.index(id, of: table.id)
        let places = columns.compactMap { table.position(ofAttribute: $0) }
        guard let key = try handle.index.key(places.map { row[$0] }), let found = tables.lookup(handle, key) else {
            // Committed since the snapshot: another snapshot sees it, if there may be one.
            guard case .readCommitted = tables.isolation else { throw .cannotSerialize }
            return .changed
        }
        guard let old = try tables.values(table.id, found) else { return .changed }
        let both = ScalarArrayRow((old + row).map { Scalar($0) })
        if let filter = conflict.filter, try !filter.evaluate(both, context, &frame).isTrue { return .done(PointChange()) }
        let values = try values(assignments, both, plan.target)
        var new = old
        for (assignment, value) in zip(assignments, values) { new[assignment.column] = value }
        try requireChecks(new, plan.target)
        let outcome = try tables.update(table.id, [found], columns: assignments.map(\.column), values: [values])
        guard case .done = outcome else { return Attempt(outcome, PointChange()) }
        if let batch { try append(plan.returning, new, to: batch) }
        return .done(PointChange(rows: 1))
    }

    /// A row that is at hand as values.
    private mutating func append(_ outputs: [PointOutput], _ row: [Value], to batch: PointBatch) throws(LeibrixError) {
        let scalars = ScalarArrayRow(row.map { Scalar($0) })
        for (place, output) in outputs.enumerated() {
            switch output.source {
            case .column(let column): try batch.append(place, row[column], output.type)
            case .program(let program): try batch.append(place, try program.evaluate(scalars, context, &frame), output.type)
            }
        }
        batch.endRow()
    }
}

/// A row after an update: the assigned values over the old version.
private struct UpdatedRow: ScalarRow {
    let old: RowView
    let columns: [Int]
    let values: [Value]

    func assigned(_ column: Int) -> Value? { columns.firstIndex(of: column).map { values[$0] } }
    func scalar(column: Int) -> Scalar { assigned(column).map { Scalar($0) } ?? old.scalar(column: column) }
}

extension PointTable {
    fileprivate func fitted(_ scalar: Scalar, to column: Int) throws(LeibrixError) -> Value {
        let value = scalar.value(types[column])
        switch value {
        case .null, .integer: return value
        default: return try definition.columns[column].fitted(value)
        }
    }

    /// `column` gives the table's column for a place in `values`.
    fileprivate func refuseNulls(_ values: [Value], column: (Int) -> Int) throws(LeibrixError) {
        for place in values.indices where values[place].isNull && notNull[column(place)] {
            throw .nullValue(definition.columns[column(place)], definition, row: values)
        }
    }
}
