// A client's parameters into values of the types the statement wants.
package import Base
package import Columnar
package import Doorway
internal import PostgresInput

package struct ParameterDecoder {
    let context: FormatContext
    private let session: (any DoorSession)?

    /// With a session, which must be idle, times may be given as `now`, `today`, `tomorrow` or `yesterday`.
    package init(context: FormatContext, session: (any DoorSession)? = nil) {
        (self.context, self.session) = (context, session)
    }

    /// Parameters of a Bind, one value a type. Format codes are none, one for all, or one each.
    package func values(_ raw: [[UInt8]?], formats: [Int16], types: [DataType]) throws(LeibrixError) -> [Value] {
        guard raw.count == types.count else {
            throw .violation("bind message supplies \(raw.count) parameters, but the prepared statement requires \(types.count)")
        }
        let isAllText = formats.count <= 1 && formats.first ?? 0 == 0
        let formats = isAllText ? nil : try WireFormat.expand(formats, count: raw.count, of: "parameter")
        var values: [Value] = []
        values.reserveCapacity(raw.count)
        for index in raw.indices {
            guard let bytes = raw[index] else {
                values.append(.null)
                continue
            }
            do throws(LeibrixError) {
                values.append(try value(bytes, formats?[index] ?? .text, types[index]))
            } catch {
                var named = error
                named.detail = named.detail ?? "This is the value of parameter $\(index + 1)."
                throw named
            }
        }
        return values
    }

    package func value(_ bytes: [UInt8], _ format: WireFormat, _ type: DataType) throws(LeibrixError) -> Value {
        switch format {
        case .text:
            if let limit = PlainInteger.limit(type), let number = PlainInteger.value(bytes.span, limit: limit) { return .integer(number) }
            if case .decimal = type, let number = DecimalInput.plainValue(bytes.span) { return number }
            guard !bytes.contains(0), let valid = try? UTF8Span(validating: bytes.span) else {
                throw LeibrixError(.invalidValue, "invalid byte sequence for encoding \"UTF8\"", sqlState: "22021")
            }
            let text = String(copying: valid)
            if case .varchar = type { return .string(text) }
            // No value holds a time of nanoseconds, so the engine reads a statement's parameter itself.
            if case .timeNS = type, session != nil { return .string(text) }
            // Few texts need the clock, so it is read only for one that is no value without it.
            do throws(LeibrixError) { return try ValueInput(zone: context.zone).value(text, type) } catch {
                guard let now = session?.transactionStartMicros() else { throw error }
                return try ValueInput(zone: context.zone, nowMicros: now).value(text, type)
            }
        case .binary: return try ParameterBinary().value(bytes, type, depth: 0)
        }
    }
}

extension WireFormat {
    /// Format codes of a Bind or Execute as one a column.
    package static func expand(_ codes: [Int16], count: Int, of what: String) throws(LeibrixError) -> [WireFormat] {
        if codes.count <= 1, let format = WireFormat(rawValue: codes.first ?? 0) {
            return Array(repeating: format, count: count)
        }
        var formats: [WireFormat] = []
        for code in codes {
            guard let format = WireFormat(rawValue: code) else { throw LeibrixError(.invalidOption, "unsupported format code: \(code)") }
            formats.append(format)
        }
        guard formats.count == count else {
            throw .violation("bind message has \(formats.count) \(what) formats but \(count) \(what)s", hint: "Give none, one for all, or one each.")
        }
        return formats
    }
}

extension LeibrixError {
    package static func violation(_ message: String, hint: String? = nil) -> LeibrixError {
        LeibrixError(.protocolViolation, message, hint: hint)
    }

    static func invalidBinary(_ type: String, _ reason: String) -> LeibrixError {
        LeibrixError(.invalidValue, "incorrect binary data for type \(type): \(reason)", sqlState: "22P03")
    }
}

extension DataType {
    /// The same with as many dimensions as the array has, where those are more.
    package func holding(_ value: Value) -> DataType {
        guard case .list(let element) = self, case .list(let items) = value, let first = items.first, case .list = first else { return self }
        if case .list = element { return .list(element.holding(first)) }
        return .list(holding(first))
    }
}
