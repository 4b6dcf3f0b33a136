// RAISE and GET DIAGNOSTICS.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import SessionCore

extension ProcedureRun {
    /// As client_min_messages orders them; INFO is always sent.
    private static let levels = ["debug", "log", "notice", "warning", "error", "info"]

    func raise(_ raise: ProcedureStep.Raise) async throws(LeibrixError) {
        if raise.message == nil, raise.condition == nil, raise.options.isEmpty {
            throw handled ?? LeibrixError(.syntax, "RAISE without parameters cannot be used outside an exception handler", hint: "Give it a text.", sqlState: "0Z002")
        }
        var options: [String: String] = [:]
        for (name, range) in raise.options { options[name] = try await shown(range) }
        let condition = options["errcode"] ?? raise.condition
        let state = try condition.map(ProcedureConditions.state) ?? ["exception": "P0001", "warning": "01000"][raise.level] ?? "00000"
        let written = if let format = raise.message { try await message(format, raise.arguments) } else { condition ?? state }
        var error = LeibrixError(.invalidValue, options["message"] ?? written, detail: options["detail"], hint: options["hint"], sqlState: state)
        if ["schema", "table", "column", "constraint"].contains(where: { options[$0] != nil }) {
            error = error.about(.init(schema: options["schema"] ?? "", table: options["table"] ?? "", column: options["column"], constraint: options["constraint"]))
        }
        guard let level = Self.levels.firstIndex(of: raise.level), let own = LeibrixError.Level(rawValue: raise.level) else { throw error }
        error.level = own
        let least = session.settings.value("client_min_messages") ?? "notice"
        if level >= Self.levels.firstIndex(where: least.hasPrefix) ?? 0 { session.calls.withLock { $0.notices.append(error) } }
    }

    private func message(_ format: String, _ arguments: [Range<Int>]) async throws(LeibrixError) -> String {
        var (message, rest, arguments) = ("", format[...], arguments[...])
        while let letter = rest.popFirst() {
            if letter != "%" || rest.first == "%" {
                message.append(letter == "%" ? rest.removeFirst() : letter)
            } else if let argument = arguments.popFirst() {
                message += try await shown(argument) ?? ""
            } else {
                throw LeibrixError(.syntax, "too few parameters specified for RAISE", hint: "One for each %; %% is a percent sign.")
            }
        }
        guard arguments.isEmpty else { throw LeibrixError(.syntax, "too many parameters specified for RAISE", hint: "One for each %.") }
        return message
    }

    func diagnose(_ items: [ProcedureStep.Diagnostic], isStacked: Bool) throws(LeibrixError) {
        guard handled != nil || !isStacked else {
            throw LeibrixError(.syntax, "GET STACKED DIAGNOSTICS cannot be used outside an exception handler", hint: "Ask behind WHEN.", sqlState: "0Z002")
        }
        let context = "PL/pgSQL function " + (function.map { "\($0.name)(\($0.arguments.map(\.type).joined(separator: ",")))" } ?? "inline_code_block")
        let subject = handled?.subject
        let texts: [String: String?] = [
            "returned_sqlstate": handled?.sqlState, "message_text": handled?.message, "pg_exception_detail": handled?.detail, "pg_exception_hint": handled?.hint,
            "pg_exception_context": context, "pg_context": context, "column_name": subject?.column, "constraint_name": subject?.constraint, "table_name": subject?.table,
            "schema_name": subject?.schema,
        ]
        for item in items { try put(texts[item.item].map { .string($0 ?? "") } ?? .integer(Int64(rowCount)), in: item.target) }
    }
}
