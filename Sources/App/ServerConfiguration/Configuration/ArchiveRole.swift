// The keys of `archive.credential_chain`. Only the server's own process looks them up. A tenant's process uploads its own
// logs and asks the server for the keys, so its environment has nothing that a library could sign in with by itself.
package import Base
internal import DatasetEngine
internal import Platform
package import ProcessLink

package enum ArchiveRole {
    /// Gives the current keys, by the names of a catalog's options. Blocks.
    package typealias Keys = @Sendable () throws(LeibrixError) -> [String: String]

    package static let call = "archive.role"
    private static let chain = Lock<AWSCredentialChain?>(nil)

    package static func own(extensions: String?) -> Keys {
        let found = chain.withLock { chain in
            let made =
                chain ?? AWSCredentialChain(extensionDirectory: ExtensionFolder.expected(extensions), clock: .system)
            chain = made
            return made
        }
        return { () throws(LeibrixError) in try found.credentials(for: "the archive") }
    }

    package static func of(server: CallLink) -> Keys {
        { () throws(LeibrixError) in
            Dictionary((try server.call(call).members ?? []).map { ($0.name, $0.value.string ?? "") }) { $1 }
        }
    }

    /// The server's side of `call`.
    package static func answer(_ settings: ArchiveSettings) throws(LeibrixError) -> JSON {
        guard settings.usesCredentialChain else { throw LeibrixError(.permissionDenied, "the archive uses no role") }
        return .object(try own(extensions: settings.extensions)().map { JSON.Member($0.key, .string($0.value)) })
    }
}
