internal import Base
internal import Catalog
internal import Columnar
internal import SQLPlanning
internal import TableEngine

extension PointRun {
    /// Looks up the inner row of each outer one. nil when the outer rows are too many for an index.
    mutating func select(_ plan: PointSelect, _ join: PointJoin, _ layout: PointLayout) throws(LeibrixError) -> Batch? {
        guard let outer = join.outer.target, let inner = plan.source.target, case .keys(let keys) = plan.source.access,
            context.parameters.count == join.firstParameter
        else { return nil }
        // The alternative is a scan of both tables, so a longer range than usual still pays.
        entriesMax = Self.limitMax
        guard let rows = try rows(join.outer, limit: nil) else { return nil }
        let handle = try tables.index(keys.index, of: inner.id)
        let batch = PointBatch(layout, capacity: plan.isCount ? 1 : rows.count)
        var (count, distinct) = (0, Set<Int64>())
        var lookup = PointRun(tables, context)
        lookup.context.parameters += repeatElement(.null, count: outer.types.count)
        try tables.forEachRow(outer.id, rows[...]) { (view) throws(LeibrixError) in
            for column in join.columns {
                lookup.context.parameters[join.firstParameter + column] = view.scalar(column: column)
            }
            guard let row = try lookup.row(keys, handle, plan.source.filter) else { return }
            count += 1
            if let program = join.distinct {
                if case .integer(let number)? = try lookup.value(program, handle, row) { distinct.insert(number) }
            } else if !plan.isCount {
                try lookup.appendRow(plan.outputs, of: row, handle, to: batch)
            }
        }
        return plan.isCount ? Self.batch(count: join.distinct == nil ? count : distinct.count, layout) : batch.finish()
    }
}
