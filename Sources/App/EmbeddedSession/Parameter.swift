package import Base
package import Columnar
package import PostgresInput

/// The value of a statement's parameter.
package enum Parameter: Sendable {
    /// Without a type, the statement infers one.
    case value(Value, DataType?)
    /// Read as the type that the statement infers, like a text parameter of PostgreSQL's protocol.
    case text(String)

    var declaredType: DataType? { if case .value(_, let type) = self { type } else { nil } }

    package func value(as type: DataType, in zone: TimeZone, nowMicros: () -> Int64?) throws(LeibrixError) -> Value {
        switch self {
        case .text(let text): try ValueInput(zone: zone, nowMicros: nowMicros()).value(text, type)
        // Text is also what a statement infers where nothing decides, as in SELECT $1.
        case .value(let value, _): type == .varchar ? value.plainText.map(Value.string) ?? value : value
        }
    }
}
