/// A part of a tenant that has a home of its own, with its own record, term, folder and standby.
public struct HomePart: Sendable, Hashable {
    public enum Kind: String, Sendable, Hashable { case database, task }

    /// A part's folder is named after it, and a file name has at most 255 bytes.
    public static let nameBytesMax = 100
    public static let idBytesMax = 32

    public var kind: Kind
    /// The database's name, or the source's.
    public var name: String
    /// Distinguishes definitions of the same name, and is never reused. ASCII letters and digits.
    public var id: String
    /// A task's number within its source; 0 for a database.
    public var index: Int

    public static func database(_ name: String, id: String) -> HomePart {
        HomePart(kind: .database, name: name, id: id, index: 0)
    }

    public static func task(_ source: String, id: String, index: Int) -> HomePart {
        HomePart(kind: .task, name: source, id: id, index: index)
    }

    /// `KIND.NAME.ID.INDEX`, with the name in hexadecimal: safe in keys and as a file name.
    public var text: String { "\(kind.rawValue).\(Hexadecimal.encode(name.utf8)).\(id).\(index)" }

    /// Whether `text` can be read back.
    public var isValid: Bool {
        (1...Self.nameBytesMax).contains(name.utf8.count) && (1...Self.idBytesMax).contains(id.utf8.count)
            && index >= 0 && id.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
    }
}

extension HomePart {
    /// nil for what `text` does not write.
    public init?(_ text: String) {
        let fields = text.split(separator: ".").map(String.init)
        guard fields.count == 4, let kind = Kind(rawValue: fields[0]), let name = Hexadecimal.decode(fields[1]),
            let index = Int(fields[3])
        else { return nil }
        self.init(kind: kind, name: name, id: fields[2], index: index)
        guard isValid, self.text == text else { return nil }
    }
}

/// Identifies a home: the tenant's own, or that of one of its parts.
public struct HomeID: Sendable, Hashable, Comparable, CustomStringConvertible {
    public var tenant: String
    /// nil for the tenant's own home, which has its first database and its stream definitions.
    public var part: HomePart?

    public init(_ tenant: String, _ part: HomePart? = nil) {
        self.tenant = tenant
        self.part = part
    }

    /// For messages.
    public var description: String {
        let owner = "tenant \"\(tenant)\""
        guard let part else { return owner }
        return switch part.kind {
        case .database: "database \"\(part.name)\" of \(owner)"
        case .task: "task \(part.index) of source \"\(part.name)\" of \(owner)"
        }
    }

    /// What is hashed to choose a standby.
    var hashKey: String { part.map { "\(tenant)/\($0.text)" } ?? tenant }

    public static func < (a: HomeID, b: HomeID) -> Bool {
        func key(_ home: HomeID) -> (String, String, String, String, Int) {
            let part = home.part
            return (home.tenant, part?.kind.rawValue ?? "", part?.name ?? "", part?.id ?? "", part?.index ?? 0)
        }
        return key(a) < key(b)
    }
}

/// Names as they appear in the folders of homes.
public enum Hexadecimal {
    public static func encode(_ bytes: some Sequence<UInt8>) -> String {
        bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }

    /// nil for what `encode` does not write.
    public static func decode(_ text: String) -> String? {
        let digits = text.compactMap(\.hexDigitValue)
        let bytes = stride(from: 1, to: digits.count, by: 2).map { UInt8(digits[$0 - 1] * 16 + digits[$0]) }
        return encode(bytes) == text ? String(decoding: bytes, as: UTF8.self) : nil
    }
}
