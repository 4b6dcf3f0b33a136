package import Base
internal import Platform
package import Reactor

/// The PEM files of one identity.
package struct CertificateFiles: Sendable, Hashable {
    package struct Contents: Sendable, Equatable {
        package var certificate: [UInt8]
        package var key: [UInt8]
        package var authority: [UInt8]?
    }

    package var certificate: String
    package var key: String
    /// Who must have signed the certificate; nil where only clients know.
    package var authority: String?

    package func read() throws(LeibrixError) -> Contents {
        var contents = Contents(certificate: try Files.read(certificate), key: try Files.read(key))
        if let authority { contents.authority = try Files.read(authority) }
        return contents
    }

    /// Throws `configuration` for files that do not parse, or a key that is not the certificate's.
    func inspect() throws(LeibrixError) -> TLSClientContext.Inspection {
        // Any roots but the system's, which take long to load.
        try TLSClientContext(roots: authority ?? certificate, certificateFile: certificate, keyFile: key)
            .inspect(verifiesIssuer: authority != nil)
    }

    /// Where a master or worker keeps the last good files for etcd and tenants' processes, which may read them at any
    /// time. Certificate and key share a file, so they change together.
    package static func lastGood(in directory: String) -> CertificateFiles {
        let identity = Files.absolute(directory) + "/cluster-identity.pem"
        return CertificateFiles(
            certificate: identity, key: identity, authority: Files.absolute(directory) + "/cluster-ca.pem")
    }

    /// Writes the files of `lastGood`, but none that is already right: the disk may be full.
    static func keep(_ contents: Contents, in directory: String) throws(LeibrixError) {
        func write(_ bytes: [UInt8], to path: String) throws(LeibrixError) {
            if (try? Files.read(path)) != bytes { try Files.replace(path, with: bytes) }
        }
        let files = lastGood(in: directory)
        try Files.createDirectory(Files.absolute(directory))
        if let path = files.authority, let bytes = contents.authority { try write(bytes, to: path) }
        try write(contents.certificate + [UInt8(ascii: "\n")] + contents.key, to: files.certificate)
    }
}

extension ClusterSettings {
    package var certificateFiles: CertificateFiles? {
        guard let authority, let certificate, let key else { return nil }
        return CertificateFiles(certificate: certificate, key: key, authority: authority)
    }
}

extension Configuration {
    /// For a listener that clients connect to; nil without tls.cert.
    package func listenerTLS(applicationProtocols: [String] = []) throws(LeibrixError) -> TLSContext? {
        guard let certificate = tlsCertificate, let key = tlsKey else { return nil }
        let authority = certificate == cluster.certificate ? cluster.authority : nil
        let files = CertificateFiles(certificate: certificate, key: key, authority: authority)
        return try Certificates.shared.server(files, applicationProtocols: applicationProtocols)
    }
}
