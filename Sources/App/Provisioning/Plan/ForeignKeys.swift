// Datasets may reference each other in a cycle, so their foreign keys are added when all of them exist.
internal import Base
internal import Definitions
internal import SQLSyntax

extension Change {
    /// Moves them from `put` to `attach`. A new version keeps its own, since it would inherit the old ones otherwise.
    mutating func postponeForeignKeys() throws(LeibrixError) {
        guard new?.kind == .dataset, revision.action != .reload else { return }
        var (kept, keys): ([String], [String]) = ([], [])
        for statement in put {
            let parsed = try ParsedStatement(statement)
            switch parsed.statement {
            case .administration(.dataset(.changeKey(_, .add(let added)))) where added.isForeignKey:
                keys.append(statement)
            case .administration(.createDataset(let create)), .administration(.dataset(.replace(let create))):
                guard create.keys.contains(where: \.isForeignKey) else { fallthrough }
                let (rest, clauses) = parsed.text.separatingForeignKeys()
                kept.append(rest)
                keys += clauses.map { "ALTER DATASET \(key.sql) ADD \($0)" }
            default: kept.append(statement)
            }
        }
        (put, attach) = (kept, keys + attach)
    }
}

extension ConstraintSyntax {
    fileprivate var isForeignKey: Bool { if case .foreignKey = kind { true } else { false } }
}

extension SQLText {
    /// Of a CREATE DATASET that has a list of columns and constraints.
    fileprivate func separatingForeignKeys() -> (rest: String, clauses: [String]) {
        guard let open = tokens.firstIndex(where: { $0.kind == .leftParen }) else {
            return (string(0..<bytes.count), [])
        }
        var (kept, clauses): ([String], [String]) = ([], [])
        var (first, end, depth): (Int, Int, Int) = (open + 1, open, 0)
        repeat {
            let kind: Token.Kind = tokens[end].kind
            depth += kind == .leftParen ? 1 : kind == .rightParen ? -1 : 0
            if depth == 0 || depth == 1 && kind == .comma {
                let head: Int = isWord(tokens[first], "constraint") ? first + 2 : first
                let isForeign: Bool = head + 1 < end && isWord(tokens[head], "foreign")
                if isForeign { clauses.append(string(span(first, end))) } else { kept.append(string(span(first, end))) }
                first = end + 1
            }
            end += 1
        } while depth > 0
        let list: String = kept.isEmpty ? "" : "(\(kept.joined(separator: ", ")))"
        return (string(0..<tokens[open].start) + list + string(tokens[end - 1].end..<bytes.count), clauses)
    }
}
