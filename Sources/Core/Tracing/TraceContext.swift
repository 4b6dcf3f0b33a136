/// A W3C `traceparent`: `00-<trace id, 32 digits>-<span id, 16 digits>-<flags, 2 digits>`, in hexadecimal.
public struct TraceContext: Sendable, Hashable {
    /// The session setting that gives statements their parent span.
    public static let settingName = "otel.traceparent"
    private static let length = 55
    private static let commentBytesMax = 1_024

    public var traceID: String
    public var spanID: String
    public var isSampled: Bool

    public var traceparent: String { "00-\(traceID)-\(spanID)-\(isSampled ? "01" : "00")" }
}

extension TraceContext {
    /// nil for a malformed value, which the specification says to ignore.
    public init?(_ text: some Collection<UInt8>) {
        let dash = UInt8(ascii: "-")
        let fields = text.prefix(Self.length + 1).split(separator: dash, omittingEmptySubsequences: false)
        let parts = fields.prefix(4).map { String(decoding: $0, as: UTF8.self) }
        guard parts.map(\.utf8.count) == [2, 32, 16, 2],
            parts.joined().utf8.allSatisfy("0123456789abcdef".utf8.contains)
        else { return nil }
        // Later versions may append fields.
        guard parts[0] != "ff", parts[0] != "00" || fields.count == 4, let flags = UInt8(parts[3], radix: 16) else {
            return nil
        }
        guard parts[1...2].allSatisfy({ id in id.contains { $0 != "0" } }) else { return nil }
        self.init(traceID: parts[1], spanID: parts[2], isSampled: flags & 1 == 1)
    }

    /// The context in a comment that ends the text, as sqlcommenter writes it: `SELECT 1 /*traceparent='00-…'*/;`.
    /// Only the end is read, so that no string constant can be taken for such a comment.
    public static func inComment(of sql: ArraySlice<UInt8>) -> (context: TraceContext, range: Range<Int>)? {
        var tail = sql.suffix(commentBytesMax)
        while let last = tail.last, last <= 32 || last == UInt8(ascii: ";") { tail.removeLast() }
        guard tail.suffix(2).elementsEqual("*/".utf8), let opening = tail.ranges(of: Array("/*".utf8)).last,
            let key = tail[opening.upperBound...].firstRange(of: Array("traceparent='".utf8))
        else { return nil }
        let value = tail[key.upperBound...].prefix { $0 != UInt8(ascii: "'") }
        return value.count == length ? TraceContext(value).map { ($0, value.indices) } : nil
    }
}
