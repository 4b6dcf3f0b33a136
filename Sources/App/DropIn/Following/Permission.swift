internal import Catalog

/// One thing that one role may do. The source's rights and this server's are both sets of these.
struct Permission: Sendable, Hashable {
    enum Kind: String, Sendable {
        /// SELECT. The object is a schema and a name, and for a column also its name in lower case.
        case relation, column
        /// Not being subject to a relation's policies.
        case exemption
        /// EXECUTE on all overloads. The object is a schema and a name.
        case function
        /// USAGE and CREATE. The object is a schema.
        case usage, creation
        /// The object is the group.
        case membership
        /// It has no object.
        case login
    }

    let kind: Kind
    let object: [String]
    /// By its name here.
    let role: String

    init(_ kind: Kind, _ object: [String], _ role: String) {
        (self.kind, self.object, self.role) = (kind, object, role)
    }

    init(_ kind: Kind, on name: DatasetName, _ role: String) { self.init(kind, [name.schema, name.name], role) }

    /// Of a relation or a function.
    var name: DatasetName? { object.count < 2 ? nil : DatasetName(schema: object[0], name: object[1]) }

    var words: [String] { [kind.rawValue, role] + object }

    init?(words: [String]) {
        guard words.count >= 2, let kind = Kind(rawValue: words[0]) else { return nil }
        let lengths: [Kind: Int] = [.column: 3, .usage: 1, .creation: 1, .membership: 1, .login: 0]
        guard words.count == 2 + lengths[kind, default: 2] else { return nil }
        self.init(kind, Array(words[2...]), words[1])
    }
}
