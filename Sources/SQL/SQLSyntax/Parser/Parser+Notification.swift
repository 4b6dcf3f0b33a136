internal import Base

extension Parser {
    /// LISTEN channel, UNLISTEN channel or *, NOTIFY channel [, 'payload'].
    mutating func notification(_ word: String) throws(LeibrixError) -> NotificationStatement {
        advance()
        let statement: NotificationStatement
        switch word {
        case "listen": statement = .listen(try identifier("a channel"))
        case "unlisten": statement = .unlisten(text.isSymbol(token, "*") ? nil : try identifier("a channel or *"))
        default:
            let channel = try identifier("a channel")
            var payload = ""
            if accept(.comma) {
                guard token.isString, let value = text.stringValue(token) else { throw unexpected(wanted: "a payload in single quotes") }
                payload = value
                advance()
            }
            statement = .notify(channel, payload: payload)
        }
        _ = acceptSymbol("*")
        try expectEnd()
        return statement
    }
}
