package import Base
package import Columnar

/// The declaration of a user-defined aggregate.
package struct AggregateFunction: Sendable {
    /// What both DuckDB's vectors and streams take as a result.
    private static let resultTypes: [DataType] = [
        .boolean, .bigInt, .double, .varchar, .blob, .timestamp, .timestampTZ,
    ]
    private static let parameterTypes = resultTypes + [.integer, .date]

    package let name: String
    package let parameters: [DataType]
    package let returns: DataType
    package let accumulator: any Accumulator.Type

    package init(_ name: String, _ parameters: [DataType], returns: DataType, accumulator: any Accumulator.Type) {
        (self.name, self.parameters, self.returns, self.accumulator) = (name, parameters, returns, accumulator)
    }

    func validate() throws(LeibrixError) {
        let areSupported = parameters.allSatisfy {
            if case .decimal = $0 { true } else { Self.parameterTypes.contains($0) }
        }
        guard !name.isEmpty, !parameters.isEmpty, areSupported, Self.resultTypes.contains(returns) else {
            throw LeibrixError(
                .notSupported, "the signature of aggregate \"\(name)\" is not supported",
                hint: "Give it a name and at least one parameter. Types are \(Self.resultTypes); "
                    + "parameters may also be INTEGER, DATE or DECIMAL.")
        }
    }

    /// The state's result, checked against the declared type.
    package func result(of state: any Accumulator) throws(LeibrixError) -> Value {
        let value = try state.result()
        switch (returns, value) {
        case (_, .null), (.boolean, .boolean), (.bigInt, .integer), (.double, .double), (.varchar, .string),
            (.blob, .blob), (.timestamp, .timestamp), (.timestampTZ, .timestampTZ):
            return value
        default:
            throw LeibrixError(
                .typeMismatch, "aggregate \"\(name)\" returned \(value.duckDBLiteral), which is not a \(returns)",
                hint: "Return a value of the declared type from result().")
        }
    }
}
