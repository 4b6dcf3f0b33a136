/// The paths that are not answered at once from the process's state.
enum HTTPPaths {
    static let query = "/query"
    /// Followed by a source's name.
    static let sources = "/sources/"
    static let admin = "/api/v1/"
    static let signIn = "/auth/sso"
    static let ticket = "/auth/ticket"
    static let embeddedPage = admin + "embedded-page"

    /// Percent-encoding (RFC 3986); nil where it is broken.
    static func unescaped(_ text: Substring) -> String? {
        var bytes: [UInt8] = []
        var rest = Array(text.utf8)[...]
        while let byte = rest.popFirst() {
            if byte != UInt8(ascii: "%") {
                bytes.append(byte)
                continue
            }
            guard rest.count >= 2, let code = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16) else {
                return nil
            }
            bytes.append(code)
            rest = rest.dropFirst(2)
        }
        return String(validating: bytes, as: UTF8.self)
    }
}
