internal import Base

extension Parser {
    /// (column | key, …)
    mutating func datasetColumns(keys: inout [ConstraintSyntax]) throws(LeibrixError) -> [Identifier] {
        var columns: [Identifier] = []
        try expect(.leftParen, "(")
        repeat {
            let isAlone = [.comma, .rightParen].contains(token(after: 1).kind)
            if !isAlone, isAt("constraint") || isAt("primary") || isAt("foreign") || isAt("unique") || isAt("check") {
                keys.append(try datasetKey())
            } else {
                columns.append(try identifier("a column"))
            }
        } while accept(.comma)
        guard accept(.rightParen) else { throw unexpected(wanted: "\",\" or \")\"") }
        return columns
    }

    /// ADD key | DROP CONSTRAINT [IF EXISTS] name | DROP PRIMARY KEY; nil for another alteration.
    mutating func datasetKeyChange() throws(LeibrixError) -> DatasetStatement.KeyChange? {
        if accept("add") { return .add(try datasetKey()) }
        guard accept("drop") else { return nil }
        if accept("primary", "key") { return .drop(nil, ifExists: false) }
        guard accept("constraint") else { throw unexpected(oneOf: ["constraint", "primary"]) }
        let exists = try ifExists()
        let name = try identifier("a constraint")
        // Nothing depends on a dataset's key, so CASCADE and RESTRICT both hold.
        _ = cascade()
        return .drop(name, ifExists: exists)
    }

    private mutating func datasetKey() throws(LeibrixError) -> ConstraintSyntax {
        let start = position
        var parsed = try tableConstraint()
        let hint = "A dataset has the rows of its source. It takes PRIMARY KEY, FOREIGN KEY and CHECK."
        switch parsed?.kind {
        case .primaryKey?: break
        case .check(let range)?:
            guard parsed?.isNotValid == false else {
                throw refusal(
                    of: "NOT VALID in a dataset's check", "Leave it out: all its rows are checked.", at: start)
            }
            let inside: [Token] = text.tokens.filter { range.contains($0.start) }
            // Without a last comment, which would take the bracket after it along.
            parsed?.checkText = text.string(range.lowerBound..<(inside.last?.end ?? range.lowerBound))
        case .foreignKey(_, let target)?:
            guard target.onDelete == .noAction, target.onUpdate == .noAction, !target.isMatchFull else {
                throw refusal(
                    of: "an action or MATCH FULL in a dataset's foreign key",
                    "Leave it out: the key describes a join, and is not enforced.", at: start)
            }
        default: throw refusal(of: "this constraint on a dataset", hint, at: start)
        }
        guard let key = parsed, !key.isDeferrable, key.include.isEmpty else {
            throw refusal(of: "DEFERRABLE or INCLUDE in a dataset's key", hint, at: start)
        }
        return key
    }
}
