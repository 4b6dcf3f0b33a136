package import Base
internal import Catalog
package import EtcdClient

/// What `leibrix cluster restore` has done so far. It stays in the store until the command ends, so that the same
/// command goes on after an interruption, and does not replace a home twice.
package struct RestoreProgress: Sendable, Equatable {
    package enum Definitions: String, Sendable {
        /// The cluster's own stay.
        case kept
        /// They are being replaced, and workers upload none to an archive.
        case pending
        case written
    }

    /// Digests of the command's source, and of all its arguments that choose what is restored.
    package var source: String
    package var request: String
    /// Of the homes of the databases that it creates.
    package var partID: String
    package var definitions: Definitions
    /// Of the histories that it has begun.
    package var origins: [String] = []

    package init(source: String, request: String, partID: String, definitions: Definitions) {
        (self.source, self.request, self.partID, self.definitions) = (source, request, partID, definitions)
    }

    /// nil while no restore is unfinished. Blocks.
    package static func read(_ client: EtcdClient, keys: ClusterKeys = ClusterKeys()) throws(LeibrixError) -> Self? {
        let text: String?
        do throws(EtcdError) { text = try client.get(.key(keys.restore)).entries.first?.value } catch {
            throw error.asLeibrixError
        }
        guard let text else { return nil }
        guard let json = try? JSON.parse(text), let source = json["source"]?.string,
            let request = json["request"]?.string, let partID = json["part_id"]?.string,
            let definitions = json["definitions"]?.string.flatMap(Definitions.init),
            let origins = json["origins"]?.names
        else { throw LeibrixError(.io, "another release has begun a restore", hint: "Finish it with that release.") }
        var progress = Self(source: source, request: request, partID: partID, definitions: definitions)
        progress.origins = origins
        return progress
    }

    private var text: String {
        let json: JSON = [
            "source": .string(source), "request": .string(request), "part_id": .string(partID),
            "definitions": .string(definitions.rawValue), "origins": JSON(names: origins),
        ]
        return json.text()
    }

    /// Blocks.
    package func write(_ client: EtcdClient) throws(LeibrixError) {
        do throws(EtcdError) { _ = try client.transact([.put(ClusterKeys().restore, text)]) } catch {
            throw error.asLeibrixError
        }
    }

    /// Leaves that of another restore alone. Blocks.
    package func remove(_ client: EtcdClient) throws(LeibrixError) {
        let key: String = ClusterKeys().restore
        do throws(EtcdError) { _ = try client.transact(if: [.value(key, text)], [.delete(.key(key))]) } catch {
            throw error.asLeibrixError
        }
    }
}
