// Who reads a new dataset. As with a table, that is nobody but administrators and the roles in its creator's default
// privileges. `private = true` leaves those out, and `private = false` opens it to the tenant's users.
internal import Columnar

extension DatasetSpec {
    static let readersOptionName: String = "default readers"

    /// Carries the default privileges from the tables' catalog to the engine that creates the dataset.
    package static func readersOption(in schema: String, creator: String, _ catalog: TableCatalog) -> SpecOption {
        let grants: [PrivilegeGrant] = catalog.defaultGrants(.relation, in: schema, of: creator)
        let readers: [Value] = grants.filter { $0.privileges.contains(.select) }.map { .string($0.grantee) }
        return SpecOption(readersOptionName, .list(readers))
    }

    /// For a dataset that is being created with `options`, once it is known whether it is private.
    package mutating func setFirstReaders(by options: [SpecOption]) {
        guard !access.isPrivate, !options.contains(where: { $0.name.lowercased() == "private" }) else { return }
        access.setDefaultGrant(except: [PrivilegeGrant.everybody])
        guard case .list(let readers)? = options.last(where: { $0.name == Self.readersOptionName })?.value else {
            return
        }
        for case .string(let role) in readers {
            // Not as a grant: a later REVOKE from one role must keep that role out.
            if role == PrivilegeGrant.everybody {
                access.setDefaultGrant(except: [])
            } else {
                access.grant(.all, to: role)
            }
        }
    }
}
