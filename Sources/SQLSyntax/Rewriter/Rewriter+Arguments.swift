// What the engine's parser passes over or refuses in calls and orders:
//
//   to_json(t.*), count(t.*)   -> to_json(t), count(t)
//   ROW(t.*)                   -> ROW(*COLUMNS(t.*))
//   SELECT (f(x)).*            -> SELECT unnest((f(x)))
//   f(VARIADIC a)              -> f(lbx_variadic := a), which CDuckDB spreads
//   ORDER BY x USING >         -> ORDER BY x DESC

internal import Base

extension Rewriter {
    private func isStar(behind place: Int) -> Bool { kind(place + 1) == .dot && text.isSymbol(token(at: place + 2), "*") }

    mutating func replaceRow(_ columns: [String]?) {
        let relation = sqlIdentifier(text.name(token(at: index)) ?? "")
        let fields = columns?.map { "\(sqlIdentifier($0)) := \(relation).\(sqlIdentifier($0))" }.joined(separator: ", ")
        replace(index, index + (isStar(behind: index) ? 3 : 1), with: fields.map { "struct_pack(\($0))" } ?? relation)
    }

    mutating func rewriteWholeRow() {
        guard isStar(behind: index), selectLists.count > 1, selectLists.last == false, let open = enclosingBracket(index),
            kind(index - 1) == .leftParen || kind(index - 1) == .comma || isWord(index - 1, "distinct"),
            !["columns", "as", "materialized"].contains(where: { isWord(open - 1, $0) })
        else { return }
        if isWord(open - 1, "row") {
            insert("*COLUMNS(", beforeToken: index)
            closeWith(")", at: index + 3)
        } else {
            swaps[index + 1] = ""
            swaps[index + 2] = ""
        }
    }

    mutating func rewriteFields() {
        let close = afterBracket(index) - 1
        guard isStar(behind: close) else { return }
        insert(" unnest(", beforeToken: index)
        swaps[close + 1] = ""
        swaps[close + 2] = ")"
    }

    mutating func rewriteVariadic() -> Bool {
        guard isWord(index, "variadic"), kind(index - 1) == .leftParen || kind(index - 1) == .comma else { return false }
        replace(index, index + 1, with: "lbx_variadic :=")
        return true
    }

    mutating func rewriteOrderOperator() -> Bool {
        guard isWord(index, "using"), let direction = ["<": "ASC ", ">": "DESC "][text.string(token(at: index + 1))] else { return false }
        replace(index, index + 2, with: direction)
        return true
    }

    func enclosingBracket(_ index: Int) -> Int? {
        var depth = 0
        return (0..<index).last { place in
            depth += kind(place) == .rightParen ? 1 : kind(place) == .leftParen ? -1 : 0
            return depth < 0
        }
    }
}
