// To the planner each constant of an IN list is an expression, and its steps cannot be cancelled half-way. A very
// long list of integers is therefore planned as one constant, which is taken apart when the query runs:
//
//   id IN (1, 2, …)   ->   id IN (SELECT CAST(unnest(string_to_array('1, 2, …', ',')) AS bigint))
internal import Base
package import SQLSyntax

extension SQLText {
    /// nil without such a list. Shorter ones may be answered by an index.
    package var withPackedLists: String? {
        guard tokens.count > SessionLimits.pointTokensMax else { return nil }
        var edits: TextEdits?
        for open in tokens.indices.dropFirst() where tokens[open].kind == .leftParen && isWord(tokens[open - 1], "in") {
            guard let (list, close) = integers(after: open), close - open > SessionLimits.pointTokensMax else {
                continue
            }
            if edits == nil { edits = TextEdits(self) }
            edits?.replace(
                tokens[open].end..<tokens[close].start, "SELECT CAST(unnest(string_to_array('\(list)', ',')) AS bigint)"
            )
        }
        return edits?.sql
    }

    private func integers(after open: Int) -> (list: String, close: Int)? {
        var (list, place) = ("", open + 1)
        while true {
            if isSymbol(tokens[place], "-") {
                list += "-"
                place += 1
            }
            guard tokens[place].kind == .integer, case let digits = string(tokens[place]), Int64(digits) != nil else {
                return nil
            }
            list += digits
            guard tokens[place + 1].kind == .comma else {
                return tokens[place + 1].kind == .rightParen ? (list, place + 1) : nil
            }
            list += ","
            place += 2
        }
    }
}
