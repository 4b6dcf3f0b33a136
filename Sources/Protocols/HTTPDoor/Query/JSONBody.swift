internal import Base

/// A request's body: a JSON object with known members.
struct JSONBody {
    let json: JSON

    init(_ request: HTTPRequest, members known: [String]) throws(LeibrixError) {
        // A form or plain text is what a page may send without being asked first; JSON is not.
        guard request.values("content-type").first?.prefix(while: { $0 != ";" }).lowercased() == "application/json"
        else {
            throw LeibrixError(
                .protocolViolation, "the body must be application/json", hint: "Send Content-Type: application/json.")
        }
        json = try JSON.parse(utf8: request.body, keepsDigits: true)
        let hint = "Known are \(known.joined(separator: ", "))."
        guard let members = json.members else {
            throw LeibrixError(.invalidValue, "the body must be an object with members", hint: hint)
        }
        if let unknown = members.first(where: { !known.contains($0.name) }) {
            throw LeibrixError(.invalidOption, "unknown member \"\(unknown.name.prefix(100))\"", hint: hint)
        }
    }

    subscript(_ name: String) -> JSON? { json[name] }

    func string(_ name: String) throws(LeibrixError) -> String {
        guard let text = json[name]?.string else { throw Self.expected(name, "a text") }
        return text
    }

    /// A member that may be left out. `read` gives nil for a value that is not `kind`.
    func optional<T>(_ name: String, _ kind: String, _ read: (JSON) -> T?) throws(LeibrixError) -> T? {
        guard let member = json[name] else { return nil }
        guard let value = read(member) else { throw Self.expected(name, kind) }
        return value
    }

    static func expected(_ name: String, _ kind: String) -> LeibrixError {
        LeibrixError(.invalidValue, "the body needs \"\(name)\", \(kind)", hint: "/openapi.json describes the body.")
    }
}
