internal import Base
internal import Catalog
internal import Platform

/// Changes of the roles that the host's objects name. Its calls block.
package struct StreamOwners {
    /// Follows the name of an owner who was dropped, so that a new user of that name gets nothing.
    private static let droppedMark: String = " (dropped)"
    private let host: StreamHost

    package init(_ host: StreamHost) { self.host = host }

    /// Its late rows, and the grants that its owner made, go with it.
    func setOwner(_ owner: String, of name: String) throws(LeibrixError) {
        try host.amend(name) { object in
            for place in object.privileges.indices where object.privileges[place].grantor == object.owner {
                object.privileges[place].grantor = owner
            }
            object.owner = owner
        }
        if let late = host.object(name)?.lateName, host.object(late) != nil { try setOwner(owner, of: late) }
    }

    /// Earlier releases dropped users that streams still named. Their grants go, and their streams stay stopped until
    /// they get another owner.
    package func removeUnknownRoles(exists: (String) -> Bool) {
        // Resting streams look failed, and one that cannot be read has no definition. Neither must be stored so.
        guard (try? host.checkRunning()) != nil else { return }
        for object in host.namedObjects where object.number > 0 {
            let grants: [PrivilegeGrant] = object.privileges.filter {
                $0.grantee == PrivilegeGrant.everybody || exists($0.grantee)
            }
            do throws(LeibrixError) {
                if grants != object.privileges { try host.setPrivileges(grants, of: object.name) }
                if exists(object.owner) || object.owner.hasSuffix(Self.droppedMark) { continue }
                Log.warning("streams.orphaned", .text("stream", object.name), .text("owner", object.owner))
                try setOwner(object.owner + Self.droppedMark, of: object.name)
            } catch { Log.warning("streams.orphaned", .text("stream", object.name), .text("error", error.message)) }
        }
    }
}
