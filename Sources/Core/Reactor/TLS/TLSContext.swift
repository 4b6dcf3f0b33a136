public import Base
internal import COpenSSL
internal import Platform

/// A server's certificate, key and rules: TLS 1.2 and later.
public final class TLSContext: Sendable {
    private let certificateFile: String
    private let keyFile: String
    private let applicationProtocols: [String]
    private let current: Lock<TLSHandle>

    var handle: TLSHandle { current.withLock { $0 } }

    /// PEM files. `applicationProtocols` are offered by ALPN; a client that offers others only is refused.
    public init(certificateFile: String, keyFile: String, applicationProtocols: [String] = []) throws(LeibrixError) {
        let handle = try Self.load(certificateFile, keyFile, applicationProtocols)
        self.certificateFile = certificateFile
        self.keyFile = keyFile
        self.applicationProtocols = applicationProtocols
        current = Lock(handle)
    }

    /// Reads the files again, for connections from now on. Nothing changes if it throws.
    public func reload() throws(LeibrixError) {
        let handle = try Self.load(certificateFile, keyFile, applicationProtocols)
        current.withLock { $0 = handle }
    }

    private static func load(_ certificateFile: String, _ keyFile: String, _ applicationProtocols: [String])
        throws(LeibrixError) -> TLSHandle
    {
        let names = applicationProtocols.flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) }
        var message = [CChar](repeating: 0, count: 256)
        guard let handle = unsafe lbx_tls_server(certificateFile, keyFile, names, UInt32(names.count), &message, 256) else {
            let reason = text(of: message)
            throw LeibrixError(
                .configuration, "TLS certificate \(certificateFile) and key \(keyFile) cannot be used: \(reason)",
                hint: "Both must be readable PEM files that belong together.")
        }
        return unsafe TLSHandle(taking: handle)
    }

    /// Writes a certificate signed by itself and its key, for tests and first steps.
    public static func makeSelfSigned(commonName: String, days: Int, certificateFile: String, keyFile: String) throws(LeibrixError) {
        guard unsafe lbx_tls_self_signed(commonName, Int32(days), certificateFile, keyFile) == 0 else {
            throw LeibrixError(.io, "cannot write a self-signed certificate to \(certificateFile) and \(keyFile)")
        }
    }
}
