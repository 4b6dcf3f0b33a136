// Extensions come with the server, for good. Dumps and migrations make, describe and drop them all the same: a notice tells them how it is.
internal import Base
internal import Columnar
internal import SQLSyntax
internal import SessionCore

struct ExtensionHandler: StatementWork {
    let context: StatementContext

    func perform(_ command: ExtensionCommand, _ names: [Identifier], isLenient: Bool) async throws(LeibrixError) -> SQLExecution {
        var notices: [LeibrixError] = []
        for name in names {
            let isThere = try await !context.answer(to: "SELECT 1 FROM pg_extension WHERE extname = \(sqlString(name.name))").rows.isEmpty
            func told(_ code: ErrorCode, _ words: String) -> LeibrixError {
                let hint = isThere ? "It comes with the server." : "SELECT extname FROM pg_extension lists them. gen_random_uuid() needs none."
                return LeibrixError(code, "extension \"\(name.name)\" \(words)", hint: hint, position: name.position)
            }
            switch (command, isThere) {
            case (.create, false): throw told(.notSupported, "is not available")
            // A new database of PostgreSQL has only this one, so scripts make the others without asking.
            case (.create, true) where !isLenient && name.name == "plpgsql": throw told(.duplicateObject, "already exists")
            case (.create, true): notices.append(told(.duplicateObject, isLenient ? "already exists, skipping" : "already exists"))
            case (.drop, false) where isLenient: notices.append(told(.undefinedObject, "does not exist, skipping"))
            case (_, false): throw told(.undefinedObject, "does not exist")
            case (.drop, true): notices.append(told(.notSupported, "stays"))
            case (.comment, true): notices.append(told(.notSupported, "keeps no comment"))
            }
        }
        return SQLExecution(tag: .fixed(command.rawValue), notices: notices)
    }
}
