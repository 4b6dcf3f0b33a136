// A set operation gives its numbers the largest scale among its branches. They stay equal, but their text does not:
// PostgreSQL has `0` where a stream would have `0.00`.
package import Base
internal import Columnar

extension StreamPlanner {
    func checkPaddedNumbers(_ plan: PlanNode) throws(LeibrixError) {
        guard let library, library.isPostgres, library.planVersion.isAtLeast(.sixth),
            plan.contains({ !$0.paddedColumns.isEmpty })
        else { return }
        _ = try padded(plan)
    }

    /// The columns of a node that may hold padded numbers.
    private func padded(_ node: PlanNode) throws(LeibrixError) -> Set<Int> {
        var inputs: Set<Int> = []
        var offset: Int = 0
        for child in node.children {
            inputs.formUnion(try padded(child).map { $0 + offset })
            if case .join = node.kind { offset += child.types.count }
        }
        var read: [Scalar] = node.scalars
        if case .join(_, _, let join) = node.kind { read = [join.residual].compactMap(\.self) }
        if read.contains(where: { $0.contains { $0.isText(ofAny: inputs) } }) { throw .paddedNumbers }
        func results(of arguments: [Scalar], from first: Int) -> Range<Int> {
            first..<(arguments.contains { $0.isPadded(by: inputs) } ? node.types.count : first)
        }
        switch node.kind {
        case .project(_, let list):
            return node.paddedColumns.union(list.indices.filter { list[$0].isPadded(by: inputs) })
        case .group(_, let plan, _), .window(_, let plan, _, _):
            let keys: [Int] = plan.keys.indices.filter { plan.keys[$0].isPadded(by: inputs) }
            return Set(keys).union(results(of: plan.arguments, from: plan.keys.count))
        case .over(let child, let plan): return inputs.union(results(of: plan.arguments, from: child.types.count))
        default: return inputs
        }
    }
}

extension Scalar {
    fileprivate func isPadded(by columns: Set<Int>) -> Bool {
        guard case .decimal(_, let scale) = type.base else { return false }
        switch self {
        case .column(let place, _): return columns.contains(place)
        case .cast(let inner, _, _) where inner.type.decimalShape?.scale != Int(scale): return false
        case .call(.round, _, _), .call(.truncate, _, _), .call(.floor, _, _), .call(.ceil, _, _): return false
        default: return parts.contains { $0.isPadded(by: columns) }
        }
    }

    /// A call of the library is opaque, so one that rounds before it writes counts too.
    fileprivate func isText(ofAny columns: Set<Int>) -> Bool {
        type.base == .varchar && type != .numeric && parts.contains { $0.isPadded(by: columns) }
    }
}

extension LeibrixError {
    package static var paddedNumbers: LeibrixError {
        LeibrixError(
            .streamNotSupported, "a stream cannot make a text of numbers with different scales",
            hint: "Cast them to one type where they meet, such as numeric(12, 2).")
    }
}
