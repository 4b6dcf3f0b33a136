// A view's text is the same for all who read it, so what it asks of a session is a call that the reader's session answers, as one of a function
// (`CalledFunctions`). It stands in a subquery: the engine asks once, not for each row.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax

extension SessionReference {
    /// No function has this number.
    static let questions = TableID(0)

    /// SQL that asks for it; nil for what cannot be asked so.
    var question: String? {
        let words: [String]
        switch self {
        case .currentUser: words = ["user"]
        case .sessionUser: words = ["login"]
        case .currentSchema: words = ["schema"]
        case .currentSetting(.text(let name), let missingOK): words = [missingOK ? "any setting" : "setting", name.lowercased()]
        default: return nil
        }
        return "(SELECT lbx_called(lbx_session(), \(Self.questions.rawValue), [\(words.map(sqlString).joined(separator: ", "))]))"
    }
}

extension SQLSession {
    func answer(question words: [String?]) throws(LeibrixError) -> Value {
        let name = words.dropFirst().first.flatMap { $0 } ?? ""
        return switch words.first {
        case "user": .string(user.name)
        case "login": .string(login.name)
        case "schema": .optional(searchSchemas.first { !$0.hasPrefix(Names.temporaryPrefix) })
        case "setting": .string(try settings.required(name))
        default: .optional(settings.value(name))
        }
    }
}
