// Stores, placement, shards and stages know one version of a dataset by its key, which never changes in a cluster. Only
// SQL knows its name. The binding says which key has that name now.
package import Base

package struct DatasetBinding: Sendable, Hashable {
    package enum Standing: Sendable, Hashable {
        /// Statements that name the dataset read this version.
        case current
        /// It loads beside the current version, for a statement that runs at this worker.
        case incoming(worker: String)
        /// It was replaced, and stays a while for the statements that began before.
        case outgoing
    }

    /// The name in its key; nil where that is the dataset's name.
    package var storageName: String?
    package var standing: Standing = .current
    /// Grows with each change of the name or the standing, so that a late write cannot undo one.
    package var changes: Int64 = 0

    package init() {}

    var json: JSON {
        var members = [JSON.Member("key", .optional(storageName)), JSON.Member("changes", .integer(changes))]
        switch standing {
        case .current: break
        case .incoming(let worker): members.append(JSON.Member("incoming", .string(worker)))
        case .outgoing: members.append(JSON.Member("outgoing", true))
        }
        return .object(members)
    }

    package init(json: JSON) {
        (storageName, changes) = (json["key"]?.string, json["changes"]?.integer ?? 0)
        if let worker = json["incoming"]?.string { standing = .incoming(worker: worker) }
        if json["outgoing"]?.bool == true { standing = .outgoing }
    }
}

extension DatasetSpec {
    /// Whether statements know it by its name. Shards do not have one, nor versions that are not current.
    package var isNamed: Bool { !isShard && binding.standing == .current }

    /// Releases before 0.8 look for "name". Without it they leave the record alone, and never take it for another
    /// dataset of that name.
    var nameMembers: [JSON.Member] {
        guard binding != DatasetBinding() else { return [JSON.Member("name", .string(name))] }
        return [JSON.Member("bound_name", .string(name)), JSON.Member("binding", binding.json)]
    }
}

extension DatasetSpec {
    /// Its name, and the number of a version that does not have the name.
    package var label: String { binding.standing == .current ? name : "\(name)@\(version)" }
}
