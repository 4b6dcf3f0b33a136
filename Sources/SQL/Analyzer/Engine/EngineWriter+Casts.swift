internal import Base
internal import Catalog
internal import SQLSyntax

extension EngineWriter {
    /// By the bits that the grammar has for them.
    private static let intervalFields: [Int64: String] = [4: "YEAR", 2: "MONTH", 8: "DAY", 1_024: "HOUR", 2_048: "MINUTE", 4_096: "SECOND"]

    /// `isConstant` where the type stands before a text.
    func cast(_ operand: ExpressionSyntax, _ syntax: TypeSyntax, isConstant: Bool) -> Phrase {
        if syntax.names.last == "name", syntax.dimensions == 0, mayExceed(63, operand) {
            return "CAST(lbx_name(\(uncut(operand, TypeSyntax(names: ["text"]), isConstant: false))) AS name)"
        }
        let whole: Phrase = uncut(operand, syntax, isConstant: isConstant)
        guard syntax.dimensions > 0, syntax.names.last == "varchar" || syntax.names.last == "bpchar",
            let length = numbers(syntax).first, mayExceed(length, operand)
        else { return whole }
        return "lbx_cut_elements(\(whole), \(length))"
    }

    /// False for constants without a text of more bytes. Their casts stay plain, which indexes know.
    private func mayExceed(_ bytes: Int64, _ value: ExpressionSyntax) -> Bool {
        switch value.kind {
        case .null: false
        case .string(let string): string.utf8.count > bytes
        case .array(let items): items.contains { mayExceed(bytes, $0) }
        default: true
        }
    }

    private func uncut(_ operand: ExpressionSyntax, _ syntax: TypeSyntax, isConstant: Bool) -> Phrase {
        // The engine's parser cannot tell a written bit(1) from its own BIT, which has any length.
        let hasWrittenLength: Bool = syntax.dimensions == 0 && (syntax.modifiers.first?.position ?? -1) >= 0
        if syntax.names.last == "bit", hasWrittenLength, numbers(syntax) == [1] {
            let bits: Phrase = "CAST(\(expression(operand)) AS \(type(syntax)))"
            return "lbx_fitted_bits(\(bits), 1)"
        }
        guard case .string(let string) = operand.kind else { return "CAST(\(expression(operand)) AS \(type(syntax)))" }
        var (value, syntax) = (expression(operand), syntax)
        switch syntax.names.last {
        case _ where syntax.dimensions > 0:
            value = ArrayText.sql(string).map { Phrase($0) } ?? value
            // int[] is an array of any dimensions there, and of one here.
            let depth = ArrayText.dimensions(string)
            syntax.bounds += repeatElement(-1, count: max(depth - syntax.dimensions, 0))
        case "regclass": value = "\(session: .relation(string))"
        case "bytea": if let bytes = EngineWords.bytesConstant(string) { return Phrase(bytes) }
        case "interval" where isConstant && syntax.modifiers.count == 1:
            // One field alone is the engine's, where streams know it, too.
            if let field = numbers(syntax).first.flatMap({ Self.intervalFields[$0] }) { return "(INTERVAL \(value) \(sql: field))" }
        default: break
        }
        return "\(at: isConstant ? operand.position : -1)CAST(\(value) AS \(type(syntax)))"
    }

    func type(_ syntax: TypeSyntax) -> Phrase { "\(at: syntax.position)\(element(of: syntax))\(syntax.bounds.map { $0 < 0 ? "[]" : "[\($0)]" }, between: "")" }

    private func element(of syntax: TypeSyntax) -> Phrase {
        let (own, numbers) = (syntax.names.last ?? "", numbers(syntax))
        let modifiers: Phrase = "\("(", numbers.map { "\($0)" }, ")")"
        if let schema = syntax.names.dropLast().last, EngineWords.isUsers(type: own, in: schema, database) { return Phrase(sqlIdentifier(schema + "." + own)) }
        if let row = text.notes.rowTypes[own] { return Phrase(row) }
        // The engine's own types of these names forget their modifiers.
        switch (own, !numbers.isEmpty && syntax.dimensions == 0) {
        case ("varchar", true): return "lbx_varchar\(modifiers)"
        case ("bpchar", true): return "lbx_char\(modifiers)"
        case ("interval", true): return "lbx_interval(\(numbers[0] << 16 | numbers.dropFirst().map { min($0, 6) }.reduce(0xFFFF, min)))"
        case ("interval", false): return "interval"
        case ("oid", _): return Phrase(EngineWords.oidType)
        case _ where own.hasPrefix("_") && EngineWords.elements.contains(String(own.dropFirst())): return "\(sql: String(own.dropFirst()))[]"
        default: return "\(PostgresType[own] == nil || own == "char" ? name(own) : Phrase(own))\(modifiers)"
        }
    }

    /// Other modifiers are DuckDB's: `MAP(text, text)`.
    private func numbers(_ syntax: TypeSyntax) -> [Int64] {
        let numbers = syntax.modifiers.compactMap { if case .integer(let number) = $0.kind { number } else { nil } }
        if numbers.count < syntax.modifiers.count { decline() }
        return numbers
    }
}
