// Single values as texts, for files and for messages.
internal import Base

extension Value {
    /// The value as servers and files write it; nil for NULL and for values that are no single one.
    package var plainText: String? {
        switch self {
        case .boolean(let flag): flag ? "true" : "false"
        case .real(let number): "\(number)"
        case .double(let number): "\(number)"
        case .date(let days): MomentText.date(Int64(days), .signed)
        case .time(let micros): MomentText.time(micros)
        case .timestamp(let micros): MomentText.timestamp(micros, .signed)
        case .timestampTZ(let micros): MomentText.timestamp(micros, zone: "+00", .signed)
        case .uuid(let bits): Self.uuidText(bits)
        default: numericText
        }
    }

    /// As PostgreSQL shows it in the detail of an error; times with a zone in UTC.
    package var shownText: String {
        switch self {
        case .null: "null"
        case .boolean(let flag): flag ? "t" : "f"
        case .real(let number) where number == number.rounded() && abs(number) < 1e6: String(Int(number))
        case .double(let number) where number == number.rounded() && abs(number) < 1e15: String(Int(number))
        case .blob(let bytes): "\\x" + Self.hexadecimal(bytes)
        case .date(let days): MomentText.date(Int64(days), .postgres)
        case .timeTZ(let micros, let offset): MomentText.time(micros) + MomentText.offset(offset)
        case .timestamp(let micros): MomentText.timestamp(micros, .postgres)
        case .timestampTZ(let micros): MomentText.timestamp(micros, zone: "+00", .postgres)
        case .timestampNanos(let nanos): MomentText.timestamp(nanos / 1_000, .postgres)
        case .interval(let months, let days, let micros): Self.intervalText(months, days, micros)
        case .list(let items): "{" + items.map(\.shownText).joined(separator: ",") + "}"
        case .structure(let fields): "(" + fields.map(\.value.shownText).joined(separator: ",") + ")"
        case .map(let entries): "{" + entries.map { $0.key.shownText + "=" + $0.value.shownText }.joined(separator: ",") + "}"
        default: plainText ?? ""
        }
    }

    package static func uuidText(_ bits: UInt128) -> String {
        let bytes = (0..<16).map { UInt8(truncatingIfNeeded: bits >> (120 - 8 * $0)) }
        return [0..<4, 4..<6, 6..<8, 8..<10, 10..<16].map { hexadecimal(bytes[$0]) }.joined(separator: "-")
    }

    /// Two digits a byte.
    package static func hexadecimal(_ bytes: some Sequence<UInt8>) -> String { bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }

    private static func intervalText(_ months: Int32, _ days: Int32, _ micros: Int64) -> String {
        let counts = zip([months / 12, months % 12, days], ["year", "mon", "day"]).filter { $0.0 != 0 }.map { "\($0) \($1)\($0 == 1 ? "" : "s")" }
        return (counts + (micros != 0 || counts.isEmpty ? [MomentText.time(micros)] : [])).joined(separator: " ")
    }
}
