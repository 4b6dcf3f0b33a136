// A tenant without a home has its views and schemas in its home record, in the same store as its datasets and roles. A
// transaction that changes both commits them in one step, by two more writes:
//
//   commit/{tenant}/views   a number, which the new views have too. Workers hear of the two records apart, and
//                           compare the numbers to show them together
//   commit/{tenant}/home    never stored: it has the cluster's leader replace the home record
internal import Base

package enum ViewsCommit {
    package static func setting(tenant: String) -> String { CommitIntent.prefix(of: tenant) + "views" }

    /// `revision` is that of the record which `home` replaces.
    package static func writes(tenant: String, number: Int64, home: String, revision: Int64) -> [ControlWrite] {
        let mark: JSON = ["tenant": .string(tenant), "number": .integer(number)]
        return [
            .put(.setting(name: setting(tenant: tenant), value: mark.text())),
            .put(.setting(name: CommitIntent.prefix(of: tenant) + "home", value: "\(revision) \(home)")),
        ]
    }
}

extension ControlWrite {
    /// Of the first write of a `ViewsCommit`.
    package var viewsCommit: (tenant: String, number: Int64)? {
        guard case .put(.setting(let name, let value)) = self, name.hasPrefix("commit/"), name.hasSuffix("/views"),
            let json = try? JSON.parse(value), let tenant = json["tenant"]?.string, let number = json["number"]?.integer
        else { return nil }
        return name == ViewsCommit.setting(tenant: tenant) ? (tenant, number) : nil
    }

    /// Of the second. The tenant is spelled as in a path.
    package var homeReplacement: (tenant: String, revision: String, home: String)? {
        guard case .put(.setting(let name, let value)) = self, case let path = name.split(separator: "/"),
            path.count == 3, path[0] == "commit", path[2] == "home", let space = value.firstIndex(of: " ")
        else { return nil }
        return (String(path[1]), String(value[..<space]), String(value[space...].dropFirst()))
    }
}
