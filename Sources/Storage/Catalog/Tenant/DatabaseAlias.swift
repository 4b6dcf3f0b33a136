internal import Base

/// A second name of a tenant's first database: that of the source which it stands in for. A real database of the same
/// name takes precedence.
package struct DatabaseAlias: Sendable, Hashable {
    package let name: String
    /// What sessions that connect by this name begin with. A user's own settings override them.
    package let settings: [String: String]

    package init(name: String, settings: [String: String]) { (self.name, self.settings) = (name, settings) }

    var json: JSON { ["name": .string(name), "settings": JSON(texts: settings)] }

    init?(json: JSON?) {
        guard let name = json?["name"]?.string else { return nil }
        self.init(name: name, settings: json?["settings"]?.texts ?? [:])
    }
}
