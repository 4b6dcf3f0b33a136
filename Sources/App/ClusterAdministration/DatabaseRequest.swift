package import Base
package import Coordination

/// What is asked, over a link, of the worker that serves a database.
package struct DatabaseRequest: Sendable {
    package enum Action: Sendable {
        /// Something in the database that the role owns or was granted, in words.
        case findObject(role: String)
        case drop(isForced: Bool)
        /// Make the first copy of a new database from this one.
        case copy(to: HomePart)
        /// Take it out of its tenant's home.
        case detach
        /// Its size in bytes.
        case measure
    }

    package static let kind = "database"
    /// For the actions that copy the whole database.
    package static let copyTimeoutMS = 3_600_000
    package static let measureTimeoutMS = 10_000

    /// The home in which the sender believes the database to be.
    package let home: HomeID
    package let database: String
    package let action: Action

    package init(home: HomeID, database: String, action: Action) {
        (self.home, self.database, self.action) = (home, database, action)
    }

    package var json: JSON {
        let (name, argument): (String, JSON) =
            switch action {
            case .findObject(let role): ("role", .string(role))
            case .drop(let isForced): ("drop", .bool(isForced))
            case .copy(let target): ("copy", .string(target.text))
            case .detach: ("detach", .null)
            case .measure: ("measure", .null)
            }
        return [
            "kind": .string(Self.kind), "tenant": .string(home.tenant), "part": .optional(home.part?.text),
            "database": .string(database), "action": .string(name), "argument": argument,
        ]
    }
}

extension DatabaseRequest {
    /// nil for what `json` does not write.
    package init?(json: JSON) {
        guard json["kind"]?.string == Self.kind, let tenant = json["tenant"]?.string,
            let database = json["database"]?.string
        else { return nil }
        let argument = json["argument"] ?? .null
        let action: Action? =
            switch json["action"]?.string {
            case "role": argument.string.map { .findObject(role: $0) }
            case "drop": argument.bool.map { .drop(isForced: $0) }
            case "copy": HomePart(argument.string ?? "").map { .copy(to: $0) }
            case "detach": .detach
            case "measure": .measure
            default: nil
            }
        guard let action else { return nil }
        self.init(home: HomeID(tenant, HomePart(json["part"]?.string ?? "")), database: database, action: action)
    }
}
