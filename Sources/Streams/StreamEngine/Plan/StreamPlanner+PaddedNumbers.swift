// A set operation, and a choice such as CASE, give their numbers the largest scale among their branches. The numbers
// stay equal, but their text does not: PostgreSQL has `0` where a stream would have `0.00`.
package import Base
internal import Columnar

extension StreamPlanner {
    func checkPaddedNumbers(_ plan: PlanNode) throws(LeibrixError) {
        if library?.tracksPadding == true { _ = try padded(plan) }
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
    func isPadded(by columns: Set<Int>) -> Bool {
        guard let scale = type.fixedScale else { return false }
        switch self {
        case .column(let place, _): return columns.contains(place)
        case .cast(let inner, _, _) where inner.type.fixedScale != scale: return false
        case .call(.round, _, _), .call(.truncate, _, _), .call(.floor, _, _), .call(.ceil, _, _): return false
        case .call(.foreign(let call), _, _) where call.pads: return true
        case .choose(let branches, _, _) where branches.first?.pads == true: return true
        default: return unroundedParts.contains { $0.isPadded(by: columns) }
        }
    }

    fileprivate func isText(ofAny columns: Set<Int>) -> Bool {
        type.base == .varchar && type != .numeric && unroundedParts.contains { $0.isPadded(by: columns) }
    }

    private var unroundedParts: [Scalar] {
        guard case .call(.foreign(let call), let arguments, _) = self else { return parts }
        return arguments.indices.filter { !call.roundedArguments.contains($0) }.map { arguments[$0] }
    }
}

extension LeibrixError {
    package static var paddedNumbers: LeibrixError {
        LeibrixError(
            .streamNotSupported, "a stream cannot make a text of numbers with different scales",
            hint: "Cast them to one type where they meet, such as numeric(12, 2).")
    }
}
