internal import SQLSyntax

/// A part of the engine's text, with where its words come from in the client's and where the session has its say.
struct Phrase: ExpressibleByStringInterpolation, StringInterpolationProtocol {
    typealias StringInterpolation = Phrase

    enum Mark {
        /// What follows stands for this byte of the client's text.
        case origin(Int)
        case session(SessionReference)
        case parameter(Int)
    }

    private var bytes: [UInt8] = []
    private var marks: [(offset: Int, mark: Mark)] = []

    var size: Int { bytes.count + marks.count }

    init(_ sql: String) { bytes = Array(sql.utf8) }
    init(_ mark: Mark) { marks = [(0, mark)] }
    init(stringLiteral sql: String) { self.init(sql) }
    init(stringInterpolation whole: Phrase) { self = whole }
    init(literalCapacity: Int, interpolationCount: Int) { bytes.reserveCapacity(literalCapacity + 16 * interpolationCount) }

    mutating func appendLiteral(_ sql: String) { bytes.append(contentsOf: sql.utf8) }
    /// SQL as it is: names and texts must be in their quotes.
    mutating func appendInterpolation(sql: String) { appendLiteral(sql) }
    mutating func appendInterpolation(_ number: some BinaryInteger) { appendLiteral(String(number)) }
    mutating func appendInterpolation(_ words: String, if isWanted: Bool) { if isWanted { appendLiteral(words) } }
    mutating func appendInterpolation(at position: Int) { if position >= 0 { marks.append((bytes.count, .origin(position))) } }
    mutating func appendInterpolation(session reference: SessionReference) { marks.append((bytes.count, .session(reference))) }

    mutating func appendInterpolation(_ part: Phrase) {
        for (offset, mark) in part.marks { marks.append((bytes.count + offset, mark)) }
        bytes += part.bytes
    }

    mutating func appendInterpolation(_ parts: [Phrase], between separator: String = ", ") {
        for (place, part) in parts.enumerated() {
            if place > 0 { appendLiteral(separator) }
            appendInterpolation(part)
        }
    }

    /// A clause, which is left out where it has no items.
    mutating func appendInterpolation(_ words: String, _ parts: [Phrase], _ end: String = "") {
        guard !parts.isEmpty else { return }
        appendLiteral(words)
        appendInterpolation(parts)
        appendLiteral(end)
    }

    static func += (whole: inout Phrase, part: Phrase) { whole.appendInterpolation(part) }

    func pieces(from first: Int) -> [RewrittenSQL.Piece] {
        var pieces: [RewrittenSQL.Piece] = []
        var (origin, copied) = (first, 0)
        for (offset, mark) in marks + [(bytes.count, .origin(first))] {
            if copied < offset { pieces.append(.replacement(String(decoding: bytes[copied..<offset], as: UTF8.self), origin: origin)) }
            copied = offset
            switch mark {
            case .origin(let position): origin = position
            case .session(let reference): pieces.append(.session(reference, alias: nil, origin: origin))
            case .parameter(let number): pieces.append(.parameter(number, origin: origin))
            }
        }
        return pieces
    }
}
