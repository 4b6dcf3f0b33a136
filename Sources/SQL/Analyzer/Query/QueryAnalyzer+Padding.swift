// A char(n) is stored without its trailing blanks. Patterns, and functions that write a value as clients get it, see them:
//
//   code LIKE 'ab__'   ->  lbx_padded(code, 4) LIKE 'ab__'
internal import Base
internal import Catalog
internal import SQLSyntax

extension QueryAnalyzer {
    static let matches: Set<String> = ["~~", "!~~", "~~*", "!~~*", "~", "!~", "~*", "!~*"]
    private static let writers: Set<String> = Set(
        ["concat", "concat_ws", "format", "octet_length", "to_json", "to_jsonb"]
            + ["json", "jsonb"].flatMap {
                ["\($0)_agg", "\($0)_build_array", "\($0)_build_object", "\($0)_object_agg"]
            })

    mutating func pad(_ operands: [Typed], at position: Int, isOnlyShown: Bool = false) {
        var lengths: [Int: Int] = [:]
        for (place, value) in operands.enumerated() {
            guard let type = value.type, type.oid == PostgresOID.bpchar, type.modifier > 4 else { continue }
            lengths[place] = Int(type.modifier) - 4
        }
        if !lengths.isEmpty { require(.padded(lengths: lengths, isOnlyShown: isOnlyShown), at: position) }
    }

    /// For what a pattern is matched against.
    mutating func pad(
        matched operand: ExpressionSyntax, _ value: Typed, by pattern: ExpressionSyntax, at position: Int
    ) {
        if let choices = unpaddedChoices[operand.position], value.isChoice { return pad(choices, at: operand.position) }
        pad([value], at: position)
        // The column of a subquery is compared, too, and so cannot have the blanks.
        guard value.type == SQLType(PostgresOID.bpchar), value.reference != nil, value.origin == nil,
            Self.maySeeBlanks(pattern),
            unpaddedChoices.values.contains(where: Self.haveSeveralLengths)
        else { return }
        refuse(
            "a pattern cannot match the blanks of a column that is chosen from char(n) values of different lengths",
            hint: "Cast the column to text, which drops the blanks, or to char(n).")
    }

    private static func maySeeBlanks(_ pattern: ExpressionSyntax) -> Bool {
        guard case .string(let text) = pattern.kind else { return true }
        return !text.hasSuffix("%") || text.dropLast().contains { $0 == " " || $0 == "_" }
    }

    private static func haveSeveralLengths(_ values: [Typed]) -> Bool {
        Set(values.compactMap(\.type).filter { $0.oid == PostgresOID.bpchar && $0.modifier > 4 }).count > 1
    }

    mutating func pad(argumentsOf name: String, _ arguments: [Typed], _ clauses: CallClauses?, at position: Int) {
        guard Self.writers.contains(name), clauses?.isDistinct != true else { return }
        // The engine knows the length of a table's column.
        let others: [Typed] = arguments.map { value in
            value.origin.map { namespace.isTable($0.relation) } == true ? Typed(oid: nil) : value
        }
        pad(others, at: position)
    }

    /// `greatest(code, 'b')` has no length of its own, and is shown with the blanks of the value that it chooses.
    /// Not where equal results are merged.
    mutating func padShownChoices(of query: QuerySyntax) {
        guard case .select(let select) = query.body, select.groups.isEmpty, select.distinct == nil else { return }
        for target in select.targets {
            guard let operands = unpaddedChoices[target.value.position] else { continue }
            pad(operands, at: target.value.position, isOnlyShown: true)
        }
    }

    /// The engine would compare the two columns as texts, or take two names for one.
    mutating func checkJoined(_ left: AnalyzedColumn, _ right: AnalyzedColumn, isNatural: Bool) {
        if isNatural, let name = left.name, let other = right.name, name.isTwin(of: other) {
            refuse(
                "NATURAL JOIN cannot tell the columns \"\(name)\" and \"\(other)\" apart", hint: "Write USING or ON.")
        }
        if mixesCitext(left.type, right.type) { refuseMixedCitext() }
        if Set([left.type?.oid, right.type?.oid]) == [PostgresOID.bpchar, PostgresOID.varchar] {
            refuse(
                "column \"\(left.name ?? "")\" of USING or NATURAL JOIN is a char(n) on one side and a varchar on the other",
                hint: "Compare the two with ON, which ignores trailing blanks.")
        }
    }

    /// For values below a char(n) in a set operation. Those of a star have no place in the text to be trimmed at.
    mutating func refuseUntrimmed(_ values: [Typed]) {
        for value in values where value.origin != nil && value.reference == nil {
            guard value.type?.oid == PostgresOID.varchar || value.type?.oid == PostgresOID.text else { continue }
            refuse(
                "column \"\(value.column.name ?? "")\" of a * meets a char(n) in a set operation",
                hint: "Name the columns.")
        }
    }

    mutating func refuse(_ message: String, hint: String) {
        analysis.refusal = analysis.refusal ?? LeibrixError(.notSupported, message, hint: hint)
    }
}

extension ExpressionSyntax {
    /// With the operands padded that the analyzer has noted.
    func padded(to lengths: [Int: Int]) -> ExpressionSyntax {
        func operand(_ value: ExpressionSyntax, _ place: Int) -> ExpressionSyntax {
            guard let length = lengths[place] else { return value }
            return ExpressionSyntax(
                kind: .call(["lbx_padded"], [value, ExpressionSyntax(kind: .integer(Int64(length)))]))
        }
        func all(_ values: [ExpressionSyntax]) -> [ExpressionSyntax] { values.enumerated().map { operand($1, $0) } }
        var made: ExpressionSyntax = self
        switch kind {
        case .operation(let name, let left, let right): made.kind = .operation(name, operand(left, 0), right)
        case .quantified(let name, let left, let array, let isAll):
            made.kind = .quantified(name, operand(left, 0), array, isAll: isAll)
        case .call(let names, let arguments, let clauses): made.kind = .call(names, all(arguments), clauses)
        case .choice(let name, let items): made.kind = .choice(name, all(items))
        case .cases(let subject, let branches, let otherwise):
            let tests = zip(branches, all(branches.map(\.value))).map { (condition: $0.condition, value: $1) }
            made.kind = .cases(subject: subject, tests, otherwise: otherwise.map { operand($0, branches.count) })
        default: break
        }
        return made
    }
}
