public import Base
public import Columnar
package import Doorway
package import PostgresInput
public import Reactor

/// Values as this door reads and writes them, for doors that carry text as well.
public struct ValueCoding: Sendable {
    private var context = FormatContext()
    private var session: (any DoorSession)?

    /// Times are in UTC.
    public init() {}

    /// With the settings that a session has reported. See `ParameterDecoder` for `session`.
    package init(settings: [(name: String, value: String)], session: (any DoorSession)? = nil) {
        self.session = session
        for (name, value) in settings { context.apply(name, value) }
    }

    package var zone: TimeZone { context.zone }

    /// A value of the type from PostgreSQL's text. Throws `invalidValue` or `outOfRange`.
    public func value(_ text: String, _ type: DataType) throws(LeibrixError) -> Value {
        try ParameterDecoder(context: context, session: session).value(Array(text.utf8), .text, type)
    }

    /// Appends a cell as JSON: numbers, booleans, lists, structures and JSON as they are, everything else as text. With `exactTexts` bigint and
    /// numeric are texts too.
    public func appendJSON(_ column: Column, _ row: Int, to out: ByteBuffer, exactTexts: Bool = false) {
        JSONText(context: context, hasExactTexts: exactTexts).append(column, row, to: out)
    }
}
