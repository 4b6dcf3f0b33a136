public import Base
internal import COpenSSL

/// What a client holds servers to, and what it shows of itself: TLS 1.2 and later.
@safe
public final class TLSClientContext: @unchecked Sendable {
    let handle: OpaquePointer

    /// PEM files. Servers need a certificate of these roots (nil: the system's) that names their host.
    public init(roots: String?, certificateFile: String? = nil, keyFile: String? = nil) throws(LeibrixError) {
        var message = [CChar](repeating: 0, count: 256)
        guard let handle = unsafe lbx_tls_client_context(roots, certificateFile, keyFile, &message, 256) else {
            let files = [roots, certificateFile, keyFile].compactMap { $0 }.joined(separator: ", ")
            throw LeibrixError(.configuration, "\(files) cannot be used: \(text(of: message))", hint: "They must be readable PEM files, and the key the certificate's.")
        }
        unsafe self.handle = unsafe handle
    }

    deinit { unsafe SSL_CTX_free(handle) }

    /// A connection to `host`, before its handshake.
    func session(_ descriptor: Int32, _ host: String, _ applicationProtocols: [String]) throws(LeibrixError) -> OpaquePointer {
        let names = applicationProtocols.flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) }
        guard let session = unsafe lbx_tls_client_session(handle, descriptor, host, names, UInt32(names.count)) else {
            throw LeibrixError(.io, "no TLS session with \(host)")
        }
        return unsafe session
    }
}
