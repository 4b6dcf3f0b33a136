internal import SQLSyntax

/// A text on its way to PostgreSQL 15's grammar, which wants a name for each subquery in FROM.
struct GrammarText {
    static let unnamed = "lbx_unnamed"
    private static let alias = " \(unnamed) "
    /// Each costs another reading.
    private static let aliasesMax = 32

    private(set) var sql: String
    /// Where aliases were put in, each in the text as it was then.
    private var aliases: [Int] = []

    init(_ sql: String) { self.sql = sql }

    /// `character` counts from 1, and is the bracket that opens the subquery.
    mutating func nameSubquery(atCharacter character: Int) -> Bool {
        guard aliases.count < Self.aliasesMax, let text = try? SQLText(sql) else { return false }
        let open = text.firstToken(from: String(sql.unicodeScalars.prefix(character - 1)).utf8.count)
        guard text.token(at: open).kind == .leftParen else { return false }
        let end = text.token(at: text.afterBracket(open) - 1).end
        sql = text.string(0..<end) + Self.alias + text.string(end..<text.bytes.count)
        aliases.append(end)
        return true
    }

    /// A byte's place in the text as it was written.
    func written(_ byte: Int) -> Int { aliases.reversed().reduce(byte) { $0 > $1 ? $0 - Self.alias.utf8.count : $0 } }
}
