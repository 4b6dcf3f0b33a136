// A token as the password: what the server's and the gateway's logins share.
package import Base
package import Doorway

extension TokenVerifier {
    package func verify(passwordMessage: [UInt8], user: String) async throws(LeibrixError) -> TokenIdentity {
        try await verify(String(decoding: passwordMessage.prefix { $0 != 0 }, as: UTF8.self), user: user)
    }
}

extension LeibrixError {
    package static var forwardedIdentity: LeibrixError {
        LeibrixError(
            .permissionDenied, "only gateways may send \(TokenIdentity.startupParameter)",
            hint: "Send the token as the password, over TLS.")
    }
}
