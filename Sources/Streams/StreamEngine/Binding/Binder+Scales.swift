// Choices among numbers of different scales, such as `coalesce(price, 0)`. Binding notes them, and
// StreamPlanner+PaddedNumbers.swift follows their results through the plan.
internal import Base
internal import Columnar
internal import SQLPlanning

extension FunctionLibrary {
    /// Stored streams keep their plans, and DuckDB's dialect pads too.
    var tracksPadding: Bool { isPostgres && planVersion.isAtLeast(.sixth) }
}

extension DataType {
    /// The scale of a decimal, or of a list's decimals.
    var fixedScale: Int? {
        switch base {
        case .decimal(_, let scale): Int(scale)
        case .list(let element): element.fixedScale
        default: nil
        }
    }
}

extension Scope {
    /// - Parameter values: what `choice` chooses among, before they got its type.
    func notingPadding(_ choice: Scalar, of values: [Scalar]) -> Scalar {
        guard library?.tracksPadding == true, case .choose(var branches, let otherwise, let type) = choice,
            let scale = type.fixedScale, !branches.isEmpty
        else { return choice }
        branches[0].pads = values.contains { $0.type.decimalShape.map { $0.scale < scale } ?? false }
        return .choose(branches, otherwise: otherwise, type)
    }
}

extension Binder {
    /// A text is made of each number with its own scale. A decimal has one scale, so its call notes whether it pads.
    func keepingScales(_ plain: ForeignCall, _ text: ForeignText, _ expression: Expression) -> ForeignCall {
        guard let library = scope.library, library.tracksPadding else { return plain }
        func prepared(_ sql: String) -> (any ForeignExpression)? {
            try? library.expression(sql, text.arguments.map(\.type), functions: text.functions)
        }
        let type: DataType = plain.expression.type
        var call: ForeignCall = plain
        var marked = ForeignText(self, marksChoices: true)
        // The library has kept the scales of such a number already.
        let isMarked: Bool = type == .numeric && ["lbx_scaled", "lbx_gathered"].contains(text.functions.first ?? "")
        if text.hasChoices, let scale = type.fixedScale {
            call.pads = prepared(ForeignText.marked(plain.sql))?.type.fixedScale != scale
        } else if text.hasChoices, type.base == .varchar, !isMarked, let sql = try? marked.sql(expression),
            let own = prepared(sql), own.type == type
        {
            call = ForeignCall(sql: sql, expression: own)
        }
        call.roundedArguments = Set(text.arguments.indices).subtracting(text.unroundedArguments)
        return call
    }
}
