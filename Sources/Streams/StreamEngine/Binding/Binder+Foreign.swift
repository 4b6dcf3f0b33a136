internal import Base
internal import Columnar
internal import SQLPlanning

extension Binder {
    /// What the dialect has marked in a tree, to be looked at when its type is known; nil for other calls, and for what is the library's.
    func marked(_ call: FunctionCall, _ expression: Expression) throws(LeibrixError) -> Scalar? {
        if call.name == "lbx_numeric", let value = call.arguments.first { try requireAllDigits(of: value, expression) }
        guard call.arguments.count == 1, ["lbx_scaled", "lbx_gathered", "lbx_distinct"].contains(call.name) else { return nil }
        let plain = try bind(call.arguments[0])
        // The argument of count(DISTINCT …): an exact stream makes its key itself.
        if call.name == "lbx_distinct" { return scope.isExact || plain.type == plain.type.base ? plain : nil }
        // Where numbers of different scales meet, the library gives each its own.
        let hasScales = plain.type.isFixedPoint && !plain.type.isInteger || plain.type == .numeric && scope.library?.provesDigits == true
        guard scope.isExact, hasScales, let own = try foreign(expression), own.type == .numeric else { return plain }
        return own
    }

    /// For a cast to numeric. Unless a stream is exact, that has ten decimals and no NaN.
    private func requireAllDigits(of value: Expression, _ cast: Expression) throws(LeibrixError) {
        guard !scope.isExact, scope.planVersion.isAtLeast(.sixth), let scalar = try? bind(value), scalar.hasColumns,
            scalar.type.isFloating || scalar.type.laneKind == .text
        else { return }
        throw LeibrixError(
            .notSupported, "this stream cannot hold all digits of a cast from \(scalar.type) to numeric",
            hint: "Cast to numeric(p, s).", position: cast.location.map { $0 + 1 })
    }

    /// An expression that the engine has no instructions for, evaluated by the library; nil where that has it neither. Throws for what is no value that a
    /// stream can hold: what stands around it may be one.
    func foreign(_ expression: Expression) throws(LeibrixError) -> Scalar? {
        guard let library = scope.library else { return nil }
        var text = ForeignText(self)
        guard let plain = try? text.sql(expression),
            let unmarked = try? library.expression(plain, text.arguments.map(\.type), functions: text.functions)
        else { return nil }
        try requireValidConstants(in: text, expression)
        let call: ForeignCall = keepingScales(ForeignCall(sql: plain, expression: unmarked), text, expression)
        let made: any ForeignExpression = call.expression
        guard made.type.laneKind != nil else {
            throw Self.unsupported(
                "a value of type \(made.type)", expression,
                hint: "Cast it to text. unnest(…) makes rows of a list's elements, and to_json(…) a text of any value.")
        }
        guard text.arguments.isEmpty else { return .call(.foreign(call), text.arguments, made.type) }
        if let dependency = made.dependency { throw .varying(dependency) }
        if !scope.isExact, scope.planVersion.isAtLeast(.fourth), text.functions.contains(where: library.isReplaceable) {
            // A constant would keep the old value until a restart, whose replay would then change past results.
            return try scope.computed(call.sql, [.constant(.integer(0), .integer)])
        }
        return (try? made.constant()).map { .constant($0, made.type) }
    }
}
