// A view's text is the same for all who read it, so what it asks of a session is a call that the reader's session answers, as one of a function
// (`CalledFunctions`). It stands in a subquery: the engine asks once, not for each row. So are
// current_setting() and set_config() answered where their arguments are computed.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import TableEngine

extension SessionReference {
    /// No function has this number.
    static let questions = TableID(0)

    /// SQL that asks for it; nil for what cannot be asked so.
    package var question: String? {
        let words: [String]
        switch self {
        case .currentUser: words = ["user"]
        case .sessionUser: words = ["login"]
        case .currentSchema: words = ["schema"]
        case .currentSetting(.text(let name), let missingOK): words = [missingOK ? "any setting" : "setting", name.lowercased()]
        default: return nil
        }
        return "(SELECT \(Self.asking(words.map(sqlString))))"
    }

    private static func asking(_ words: [String]) -> String {
        let function = words.first == "'set'" ? "lbx_called_setter" : "lbx_called"
        return "\(function)(lbx_session(), \(questions.rawValue), [\(words.joined(separator: ", "))])"
    }

    /// What the rewriter calls for computed arguments.
    static var macros: [String] {
        let (name, isLenient) = ("CAST(which AS VARCHAR)", "CASE WHEN CAST(lenient AS BOOLEAN) THEN 'any setting' ELSE 'setting' END")
        return [
            "lbx_current_setting(which) AS \(asking(["'setting'", name])), (which, lenient) AS \(asking([isLenient, name]))",
            "lbx_set_config(which, what, is_local) AS \(asking(["'set'", name, "CAST(what AS VARCHAR)", "CAST(CAST(is_local AS BOOLEAN) AS VARCHAR)"]))",
            "pg_sequence_last_value(which) AS CAST(\(asking(["'last value'", "CAST(CAST(CAST(which AS regclass) AS BIGINT) AS VARCHAR)"])) AS BIGINT)",
        ].map { "CREATE OR REPLACE MACRO " + $0 }
    }
}

extension SQLSession {
    func answer(question words: [String?]) throws(LeibrixError) -> Value {
        let name = words.dropFirst().first.flatMap { $0?.lowercased() }
        switch (words.first, name) {
        case ("user", _): return .string(currentUserName)
        case ("login", _): return .string(login.name)
        case ("schema", _): return .optional(searchSchemas.first { !$0.hasPrefix(TableCatalog.temporaryPrefix) })
        case ("set", _) where words.count == 4: return .string(try setConfig(name, words[2], isLocal: words[3] == "true"))
        case ("last value", _): return .optional(try name.flatMap { UInt32($0) }.flatMap(lastValue))
        case ("setting", let name?): return .string(try settings.required(name))
        default: return .optional(name.flatMap(settings.value))
        }
    }

    /// nil before its first value, and for who may not read it.
    private func lastValue(ofSequence oid: UInt32) throws(LeibrixError) -> String? {
        guard let sequence = tableCatalog.sequence(TableID(oid)), (try? context.privileges.require(oneOf: [.usage, .select], on: sequence)) != nil else { return nil }
        let position = try tableTransaction().position(sequence.id)
        return position.isCalled ? String(position.last) : nil
    }
}
