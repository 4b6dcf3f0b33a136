// Chooses the memo of each expression, once the rows that it will be evaluated for are counted. In this order:
//
// - by the step of a time, or by the id of its one column. If the expression has a signature, the cache keeps it.
// - by the combination of several columns and virtual columns, while that has far fewer values than there are rows.
// - by row, for an expression with a signature that earlier runs have asked for too.

extension KernelRun {
    /// Also prepares the expressions that these read. `pieces` hold all rows that they may be asked for.
    func prepare(expressions wanted: [Int], _ pieces: [Piece]) throws(KernelError) {
        for index in wanted where !prepared.contains(index) {
            let expression = request.expressions[index]
            try prepare(expressions: expression.arguments, pieces)
            let (memo, dictionary) = try chooseMemo(of: expression, pieces)
            prepared.insert(index)
            if case .none = memo, expression.arguments.isEmpty { continue }
            virtuals[index] = VirtualColumn(
                index, memo: memo, dictionary: dictionary, request, workers: team.workers.count, arena)
        }
        for worker in team.workers { worker.virtuals = virtuals }
    }

    /// With the dictionary of its codes, if the cache keeps it.
    private func chooseMemo(of expression: HostExpression, _ pieces: [Piece]) throws(KernelError)
        -> (VirtualColumn.Memo, ValueDictionary?)
    {
        let rows = pieces.rowCount
        guard expression.kind != .opaque, rows > 0, !expression.operands.isEmpty else { return (.none, nil) }
        if expression.operands.count == 1, case .column(let column) = expression.operands[0] {
            if let steps = expression.steps {
                let count = steps.ids.indices.reduce(0) { max($0, Int(steps.ids[$1])) } + 2
                let ids = ColumnIds(column: column, source: .steps(steps, cache, request.columns[column]), count: count)
                return (.byId(ids, try table(count: count)), nil)
            }
            if expression.signature != nil, var ids = try ids(of: column, valuesMax: request.datasetRows / 2, pieces),
                let kept = cache.table(of: expression, by: &ids, rows: rows)
            {
                return (.byId(ids, kept.table), kept.dictionary)
            }
            // Stored ids serve the next statement too, and the selected rows have only some of the column's values.
            let valuesMax = (expression.isTransient ? request.datasetRows : rows) / 2
            if let ids = try ids(of: column, valuesMax: valuesMax, pieces), ids.count <= 16 * rows + 4_096 {
                return (.byId(ids, try table(count: ids.count)), nil)
            }
        } else if let operands = try operands(of: expression, pieces) {
            // With more places than rows a table would mostly miss, after the cost of clearing it.
            let bits = min(Int.bitWidth - rows.leadingZeroBitCount - 1, KernelLimits.combinedMemoBitsMax)
            return (.byCombination(operands, bitsMax: operands.count == 1 ? KernelLimits.memoBitsMax : bits), nil)
        }
        guard let kept = cache.rowTables(of: expression, request.scans, pieces) else { return (.none, nil) }
        return (.byRow(kept.tables), kept.dictionary)
    }

    private func table(count: Int) throws(KernelError) -> Storage<UInt32> {
        try arena.charge(4 * count)
        return Storage(count: count, zeroed: true)
    }

    private func operands(of expression: HostExpression, _ pieces: [Piece]) throws(KernelError)
        -> [VirtualColumn.Operand]?
    {
        var operands: [VirtualColumn.Operand] = []
        var room = min(pieces.rowCount / 4, 1 << KernelLimits.combinedMemoBitsMax) >> expression.arguments.count
        for operand in expression.operands {
            switch operand {
            case .expression(let index):
                guard let virtual = virtuals[index], virtual.hasMemo else { return nil }
                operands.append(.virtual(virtual))
            case .column(let column):
                guard let ids = try ids(of: column, valuesMax: room, pieces), ids.count <= room else { return nil }
                operands.append(.column(ids))
                room /= ids.count
            }
        }
        return operands
    }

    /// nil if the column has more values, or its rows are too few to be worth stored ids.
    private func ids(of column: Int, valuesMax: Int, _ pieces: [Piece]) throws(KernelError) -> ColumnIds? {
        let own = request.columns[column]
        if let bounds = Numbering.denseBounds(of: column, request, pieces) {
            let count = bounds.count + 1
            guard min(count, own.distinct) <= valuesMax, count <= 1 << KernelLimits.memoBitsMax else { return nil }
            return ColumnIds(column: column, source: .offset(first: bounds.lowerBound), count: count)
        }
        guard own.kind != .opaque, own.distinct <= valuesMax else { return nil }
        try findIds(of: column, for: .memo, pieces)
        guard let dictionary = dictionaries[column] else { return nil }
        let greatest = pieces.reduce(0) { max($0, Int($1.scan.ids[column]?.range.upperBound ?? 0)) }
        return ColumnIds(column: column, source: .stored(dictionary), count: greatest + 2)
    }
}
