// Texts that the server writes into statements (defaults of columns) ask things of the session, too, and their plans are shared by all sessions.
// So what they ask stands in them as a mark, which becomes a piece of its own when the text is put together: no session's answer is
// ever part of a plan. A mark is between two bytes 01, which no SQL text holds outside of strings.
extension SessionReference {
    private static let names: [(String, SessionReference)] = [
        ("user", .currentUser), ("session_user", .sessionUser), ("database", .currentDatabase), ("schema", .currentSchema),
        ("schemas", .currentSchemas(false)), ("all_schemas", .currentSchemas(true)), ("search_path", .searchPath), ("version", .version), ("pid", .backendPID),
        ("transaction", .transactionID), ("start", .postmasterStart),
    ]

    /// The reference as part of a text that `SQLText.composed` is given. References that need parameters have none: they are NULL.
    public var mark: String {
        switch self {
        case .sequence(let name): "\u{1}=\(name)\u{1}"
        case .relation(let name): "\u{1}@\(name)\u{1}"
        case .currentSetting(.text(let name), let missingOK): "\u{1}\(missingOK ? "?" : "!")\(name)\u{1}"
        default: Self.names.first { $0.1 == self }.map { "\u{1}\($0.0)\u{1}" } ?? "NULL"
        }
    }

    private init?(marked text: Substring) {
        switch text.first {
        case "=": self = .sequence(String(text.dropFirst()))
        case "@": self = .relation(String(text.dropFirst()))
        case "?", "!": self = .currentSetting(.text(String(text.dropFirst())), missingOK: text.first == "?")
        default:
            guard let known = Self.names.first(where: { $0.0 == text })?.1 else { return nil }
            self = known
        }
    }

    /// A text as pieces: what stands between marks, and the references.
    static func pieces(of text: String, origin: Int) -> [RewrittenSQL.Piece] {
        guard text.utf8.contains(1) else { return [.replacement(text, origin: origin)] }
        return text.split(separator: "\u{1}", omittingEmptySubsequences: false).enumerated().map { place, part in
            if place % 2 == 1, let reference = SessionReference(marked: part) { return .session(reference, alias: nil, origin: origin) }
            return .replacement(String(part), origin: origin)
        }
    }
}
