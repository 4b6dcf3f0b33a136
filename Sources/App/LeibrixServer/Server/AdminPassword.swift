internal import Backups
package import Base
package import Catalog
internal import ControlStore
internal import Platform
package import ServerConfiguration
internal import Session

package enum AdminPassword {
    /// Of the password in a file, without line breaks at its end.
    package static func verifier(file: String) throws(LeibrixError) -> PasswordVerifier {
        var bytes = try Files.read(file)
        while bytes.last == UInt8(ascii: "\n") || bytes.last == UInt8(ascii: "\r") { bytes.removeLast() }
        guard !bytes.isEmpty, let password = String(validating: bytes, as: UTF8.self) else {
            throw LeibrixError(.configuration, "\(file) holds no password", hint: "Write one into it, in UTF-8.")
        }
        return try PasswordVerifier(text: password)
    }

    /// Sets the password of `admin` without a server, and so without the old password. Throws `directoryLocked` while
    /// a server has the directory. Blocks.
    package static func set(_ password: String, _ configuration: Configuration) throws(LeibrixError) {
        guard let directory = configuration.dataDirectory.map(Files.absolute) else {
            throw LeibrixError(
                .configuration, "set-password needs a data directory", hint: "Give --data DIR, or set LEIBRIX_DATA.")
        }
        guard !password.isEmpty else {
            throw LeibrixError(.configuration, "the password is empty", hint: "Give it on standard input.")
        }
        let verifier = try PasswordVerifier(text: password)
        try Files.createDirectory(directory)
        // Once there is a control store, a server would no longer restore the directory.
        try RemoteCheckpoints(configuration.integrations.checkpoints, directory: directory, isInCluster: false)?
            .restoreIfEmpty()
        let store = try SQLiteControlStore(directory: directory)
        defer { store.close() }
        try PrincipalDirectory(store: store).apply(.alter(UserRecord.adminName) { $0.password = verifier })
    }
}
