public import Base
internal import COpenSSL
internal import Platform

/// What a client holds servers to, and what it shows of itself: TLS 1.2 and later.
public final class TLSClientContext: Sendable {
    /// Of the client's own certificate.
    public struct Inspection: Sendable {
        /// Unix time.
        public let expiresAtSeconds: Int64
        /// Why servers would refuse it now.
        public let problem: String?
    }

    private let roots: String?
    private let certificateFile: String?
    private let keyFile: String?
    private let current: Lock<TLSHandle>

    /// PEM files. Servers need a certificate of these roots (nil: the system's) that names their host.
    public init(roots: String?, certificateFile: String? = nil, keyFile: String? = nil) throws(LeibrixError) {
        let handle = try Self.load(roots, certificateFile, keyFile)
        self.roots = roots
        self.certificateFile = certificateFile
        self.keyFile = keyFile
        current = Lock(handle)
    }

    /// Reads the files again, for connections from now on. Nothing changes if it throws.
    public func reload() throws(LeibrixError) {
        let handle = try Self.load(roots, certificateFile, keyFile)
        current.withLock { $0 = handle }
    }

    /// With `verifiesIssuer` the certificate must come from the same roots as those of servers.
    public func inspect(verifiesIssuer: Bool) -> Inspection {
        let handle = current.withLock { $0 }
        defer { withExtendedLifetime(handle) {} }
        var expiry: Int64 = 0
        let problem = unsafe lbx_tls_inspect(handle.pointer, verifiesIssuer ? 1 : 0, &expiry)
        return Inspection(expiresAtSeconds: expiry, problem: unsafe problem.map { unsafe String(cString: $0) })
    }

    private static func load(_ roots: String?, _ certificateFile: String?, _ keyFile: String?)
        throws(LeibrixError) -> TLSHandle
    {
        var message = [CChar](repeating: 0, count: 256)
        guard let handle = unsafe lbx_tls_client_context(roots, certificateFile, keyFile, &message, 256) else {
            let files = [roots, certificateFile, keyFile].compactMap { $0 }.joined(separator: ", ")
            throw LeibrixError(.configuration, "\(files) cannot be used: \(text(of: message))", hint: "They must be readable PEM files, and the key the certificate's.")
        }
        return unsafe TLSHandle(taking: handle)
    }

    /// A connection to `host`, before its handshake.
    func session(_ descriptor: Int32, _ host: String, _ applicationProtocols: [String]) throws(LeibrixError) -> OpaquePointer {
        let names = applicationProtocols.flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) }
        let handle = current.withLock { $0 }
        defer { withExtendedLifetime(handle) {} }
        guard let session = unsafe lbx_tls_client_session(handle.pointer, descriptor, host, names, UInt32(names.count))
        else {
            throw LeibrixError(.io, "no TLS session with \(host)")
        }
        return unsafe session
    }
}
