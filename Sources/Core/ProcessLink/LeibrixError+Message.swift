// An error on its way to another process: all that a client is told of it.
package import Base

extension LeibrixError {
    package var asMessage: JSON {
        var members: [JSON.Member] = [.init("code", .string(code.rawValue)), .init("message", .string(message)), .init("state", .string(sqlState))]
        if let detail { members.append(.init("detail", .string(detail))) }
        if let hint { members.append(.init("hint", .string(hint))) }
        if let position { members.append(.init("position", .integer(Int64(position)))) }
        return .object(members)
    }

    package init(message json: JSON) {
        self.init(
            ErrorCode(rawValue: json["code"]?.string ?? ErrorCode.internal.rawValue), json["message"]?.string ?? "another process failed",
            detail: json["detail"]?.string, hint: json["hint"]?.string, position: json["position"]?.integer.map { Int($0) }, sqlState: json["state"]?.string)
    }
}
