// What items without a label are called, where the engine would call them otherwise.
extension ExpressionSyntax {
    /// nil for an operation or a constant.
    var impliedName: String? { if case .cast(_, let type) = kind { ownName ?? type.names.last } else { ownName } }

    fileprivate var isNamedBySubquery: Bool {
        switch kind {
        case .cast(let inner, _): inner.isNamedBySubquery
        case .subquery(.value, let query): if case .select = query.body { true } else { false }
        default: false
        }
    }

    private var ownName: String? {
        switch kind {
        case .column(let names), .call(let names, _, _): names.last
        case .field(_, let name), .choice(let name, _): name
        case .cast(let inner, _), .collated(let inner, _), .element(let inner, _): inner.ownName
        case .cases(_, _, let otherwise): otherwise?.ownName
        case .session(let value): value.names.column
        case .nullIf: "nullif"
        case .grouping: "grouping"
        case .row: "row"
        case .array, .subquery(.array, _): "array"
        case .subquery(.exists, _): "exists"
        case .subquery(.value, let query): query.firstName
        default: nil
        }
    }
}

extension QuerySyntax {
    fileprivate var firstName: String? {
        switch body {
        case .select(let select): select.targets.first?.columnName
        case .combination(let branches, _): branches.first?.firstName
        case .values, .other: nil
        }
    }
}

extension TargetSyntax {
    var columnName: String? { name.isEmpty ? value.impliedName : name }

    /// The name of an item that is more than a column by itself.
    var computedName: String? { if case .column = value.kind, name.isEmpty { nil } else { columnName } }
}

extension SelectSyntax {
    /// With the names that no other item may have as their labels.
    var labelledTargets: [TargetSyntax] {
        // There the engine takes a label before a column.
        guard having == nil else { return targets }
        var counts: [String?: Int] = [:]
        for target in targets {
            if case .star = target.value.kind { return targets }
            counts[target.columnName, default: 0] += 1
        }
        return targets.map { target in
            // It may read a whole row by that name.
            if target.value.isNamedBySubquery { return target }
            var labelled = target
            // To the engine current_date and its kin are columns, which a label would hide.
            if let name = target.computedName, counts[name] == 1, !name.hasPrefix("current_"), !name.hasPrefix("localtime") { labelled.name = name }
            return labelled
        }
    }
}
