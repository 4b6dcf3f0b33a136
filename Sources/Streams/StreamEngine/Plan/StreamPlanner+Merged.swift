// Columns that USING and NATURAL make one of both sides'.
internal import Base
internal import Columnar
internal import SQLPlanning

extension StreamPlanner {
    /// The names that a join's condition merges.
    func mergedNames(_ join: Join, _ left: PlannedRelation, _ right: PlannedRelation) -> [String] {
        switch join.condition {
        case .using(let names): names
        case .natural: left.columns.filter { column in !column.isHidden && right.columns.contains { !$0.isHidden && $0.name.lowercased() == column.name.lowercased() } }.map(\.name)
        default: []
        }
    }

    /// Of a RIGHT or FULL join: the side that is there gives the merged column; each side's own is known by its relation's name.
    func merged(_ relation: PlannedRelation, _ names: [String], leftCount: Int) throws(LeibrixError) -> PlannedRelation {
        var scalars: [Scalar] = []
        var columns: [Scope.Column] = []
        let isMerged = { (column: Scope.Column) in names.contains { $0.lowercased() == column.name.lowercased() } }
        let all = relation.columns
        func add(_ index: Int, _ column: Scope.Column) {
            scalars.append(.column(index, column.type))
            columns.append(column)
        }
        for index in 0..<leftCount {
            guard isMerged(all[index]), let other = (leftCount..<all.count).first(where: { all[$0].name.lowercased() == all[index].name.lowercased() }) else {
                add(index, all[index])
                continue
            }
            guard let both = try relation.scope.unify(.column(index, all[index].type), .column(other, all[other].type))
            else {
                throw LeibrixError(.typeMismatch, "USING columns of types \(all[index].type) and \(all[other].type)", hint: "CAST one of them.")
            }
            let first = Scalar.Branch(.call(.isNotNull, [both.0], .boolean), both.0)
            let sides: [Scalar] = [index, other].map { .column($0, all[$0].type) }
            scalars.append(relation.scope.notingPadding(.choose([first], otherwise: both.1, both.0.type), of: sides))
            columns.append(Scope.Column(relation: nil, name: all[index].name, type: both.0.type))
        }
        for index in leftCount..<all.count where !isMerged(all[index]) { add(index, all[index]) }
        for index in all.indices where isMerged(all[index]) {
            var column = all[index]
            column.isHidden = true
            add(index, column)
        }
        var result = projected(scalars, columns.map(\.name), relation)
        result.columns = columns
        return result
    }
}
