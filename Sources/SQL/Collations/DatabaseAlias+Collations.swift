internal import Base
package import Catalog

extension DatabaseAlias {
    /// The one among its settings that belongs to the database, under both its names, and not to sessions.
    package static let collationsSetting: String = "collations"

    package var collations: DatabaseCollations? {
        DatabaseCollations(json: settings[Self.collationsSetting].flatMap { try? JSON.parse($0) })
    }

    package func with(_ collations: DatabaseCollations?) -> DatabaseAlias {
        var changed: [String: String] = settings
        changed[Self.collationsSetting] = collations?.json.text()
        return DatabaseAlias(name: name, settings: changed)
    }
}
