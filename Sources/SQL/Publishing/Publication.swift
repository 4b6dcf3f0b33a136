public import Base
internal import Catalog
public import ExploreSQL
public import Visitors

/// What an administrator has opened to the tokens of a page. It holds its own copy of the page, so that a later save
/// by anyone else changes nothing for visitors. Only a new publication opens more than the last one did.
public struct Publication: Sendable {
    /// The administrator's choices. They stay when the page is saved again.
    public struct Options: Sendable, Equatable {
        public static let lockedMax = 16

        /// The fields for which each token must have a filter.
        public var locked: [String]
        /// Whether tokens of `embed.*` open the page without filters.
        public var isUnfiltered: Bool
        /// The role whose row policies apply to the tokens of `embed.*`.
        public var role: String?

        public init(locked: [String] = [], isUnfiltered: Bool = false, role: String? = nil) {
            (self.locked, self.isUnfiltered, self.role) = (locked, isUnfiltered, role)
        }

        /// Whether tokens of `embed.*` open the page.
        var admitsVisitors: Bool { isUnfiltered || !locked.isEmpty }
    }

    /// The columns to open, beside the keys of joins.
    public enum Columns: Sendable {
        /// Those of the page's relation and those that the page names, unless a model hides them.
        case unhidden
        /// These fields, hidden or not.
        case chosen([String])
        /// Also the hidden ones that the page names, so that a page of an earlier release keeps its tiles.
        case named
    }

    typealias ColumnPath = PageDefinition.ColumnPath

    struct Relation: Sendable {
        let name: RelationName
        let identity: String
        let protections: Set<String>
        /// Those that it had when it was published.
        let columns: [RelationFacts.Column]
    }

    struct Lock: Sendable {
        let field: String
        /// nil for the page's relation.
        let join: String?
        let column: RelationFacts.Column
    }

    public internal(set) var page: PageDefinition
    public let options: Options
    var relations: [Relation]
    let locks: [Lock]
    /// The columns that visitors may read. Two joins of one relation each have their own.
    var open: Set<ColumnPath> = []
    /// The open columns that a model already hid when they were opened. nil in a record of format 1.
    var openThoughHidden: Set<ColumnPath>?
    /// Whether related tables show only the rows that the page's relation leads to, even without a lock or a policy.
    /// It is never reset, because a save or a model that removed its cause would then open the other rows.
    var confinesJoins: Bool = false
    /// Earlier definitions of the measures that the model has since changed to need a column that is not open.
    var keptMeasures: [JSON] = []
    /// `UserRecord.id` of the role in its options.
    var roleID: String?

    /// Every recorded column of the page's relation and of each join, in order.
    var paths: [ColumnPath] { page.paths { name in relations.first { $0.name == name }?.columns.map(\.name) ?? [] } }
    var openPaths: [ColumnPath] { paths.filter(open.contains) }

    func relation(of join: String?) -> Relation? { relations.first { $0.name == page.relation(of: join) } }
}

extension Publication {
    /// Records the page's relations as they are now. `described` has the columns of those whose facts lack them.
    /// Throws `undefinedRelation`, `notReady`, `undefinedColumn` and `invalidOption`.
    public init(
        _ page: PageDefinition, model: ModelFile, options: Options, tenant: String, _ inspector: any RelationInspector,
        described: [RelationName: [RelationFacts.Column]] = [:], relatedModels: [RelationName: ModelFile] = [:],
        opening choice: Columns = .unhidden
    ) throws(LeibrixError) {
        try Self.check(options, tenant: tenant, inspector)
        try page.relations.requireTree()
        var relations: [Relation] = []
        for name in page.relations.all where !relations.contains(where: { $0.name == name }) {
            relations.append(try Self.relation(name, options, inspector, described: described[name] ?? []))
        }
        let all = relations
        func columns(_ name: RelationName) -> [String] { all.first { $0.name == name }?.columns.map(\.name) ?? [] }
        func column(_ path: PageDefinition.ColumnPath) -> RelationFacts.Column? {
            all.first { $0.name == page.relation(of: path.join) }?.columns.first { $0.name == path.column }
        }
        if let missing = page.keys.first(where: { column($0) == nil }) {
            throw LeibrixError(
                .undefinedColumn,
                "\(page.relation(of: missing.join).sql) has no column \"\(missing.column)\" to join by",
                hint: "Save the page again from Explore.")
        }
        let paths = page.paths(columns)
        var locks: [Lock] = []
        for field in options.locked {
            guard let path = paths.first(where: { $0.field == field }), let found = column(path) else {
                throw LeibrixError(
                    .undefinedColumn, "the page has no column \"\(field.prefix(200))\" to lock",
                    hint: "Lock a column of its relation, or of a related table that it uses: order.customer_id.")
            }
            guard found.keyType != nil else {
                throw LeibrixError(
                    .invalidOption, "the column \"\(field)\" cannot be locked, because of its type",
                    hint: "Lock a column of integers, decimals, text, uuids, booleans or dates.")
            }
            locks.append(Lock(field: field, join: path.join, column: found))
        }
        self.init(page: page, options: options, relations: relations, locks: locks)
        roleID = options.role.flatMap { inspector.role(named: $0)?.id }
        let models: PageModels = PageModels(model, related: relatedModels)
        open = try chosenColumns(choice, models).union(page.keys)
        openThoughHidden = open
        hide(by: models)
    }

    private func chosenColumns(_ choice: Columns, _ models: PageModels) throws(LeibrixError) -> Set<ColumnPath> {
        let all: [ColumnPath] = paths
        // The view Rows shows every column of the page's own relation.
        let shown: Set<ColumnPath> = Set(all.filter { $0.join == nil || !page.namesDimensions })
        let hidden: Set<ColumnPath> = models.hidden(among: all, of: page)
        switch choice {
        case .unhidden: return shown.union(namedColumns(models.own)).subtracting(hidden)
        case .named: return shown.subtracting(hidden).union(namedColumns(models.own))
        case .chosen(let fields):
            let byField: [String: ColumnPath] = Dictionary(all.map { ($0.field, $0) }) { first, _ in first }
            if let unknown = fields.first(where: { byField[$0] == nil }) {
                throw LeibrixError(
                    .undefinedColumn, "the page has no column \"\(unknown.prefix(200))\" to publish",
                    hint: "Name columns of its relation, or of a related table that it uses: product.name.")
            }
            return Set(fields.compactMap { byField[$0] })
        }
    }

    /// The columns that the page shows, filters by or computes with.
    func namedColumns(_ model: ModelFile) -> Set<ColumnPath> {
        let all: [ColumnPath] = paths
        return Set(page.parts(model).flatMap(\.fields).compactMap { page.column(of: $0, among: all) })
    }

    /// With all its columns.
    private static func relation(
        _ name: RelationName, _ options: Options, _ inspector: any RelationInspector,
        described: [RelationFacts.Column]
    ) throws(LeibrixError) -> Relation {
        guard let facts = inspector.facts(schema: name.schema, name: name.name) else {
            throw LeibrixError(
                .undefinedRelation, "relation \(name.sql) does not exist",
                hint: "Create it, and publish the page again.")
        }
        let columns = facts.columns.isEmpty ? described : facts.columns
        guard !columns.isEmpty else {
            throw LeibrixError(
                .notReady, "the columns of \(name.sql) are not known yet", hint: "Publish the page when it is READY.")
        }
        guard !options.admitsVisitors || !facts.hasReaderPolicies || options.role != nil else {
            throw LeibrixError(
                .invalidOption, "\(name.sql) has row policies, so the page needs a role",
                hint: "Name the role whose policies apply to visitors.")
        }
        if let role = options.role, let owner = facts.exemptRole, inspector.memberships(of: role).contains(owner) {
            throw LeibrixError(
                .invalidOption, "the row policies of \(name.sql) do not apply to \"\(role)\", who owns it",
                hint: "Name another role.")
        }
        return Relation(name: name, identity: facts.identity, protections: facts.protections, columns: columns)
    }

    private static func check(_ options: Options, tenant: String, _ inspector: any RelationInspector)
        throws(LeibrixError)
    {
        guard options.locked.count <= Options.lockedMax, Set(options.locked).count == options.locked.count else {
            throw LeibrixError(
                .invalidOption, "a page has up to \(Options.lockedMax) locked columns, each once", hint: "Lock fewer.")
        }
        guard options.locked.isEmpty || !options.isUnfiltered else {
            throw LeibrixError(
                .invalidOption, "an unfiltered page has no locked columns", hint: "Choose one of the two.")
        }
        guard let role = options.role else { return }
        guard options.admitsVisitors else {
            throw LeibrixError(
                .invalidOption, "only a page that is locked or unfiltered has a role",
                hint: "Other tokens have the policies of their own user.")
        }
        guard let record = inspector.role(named: role), record.tenant == tenant, !record.isAdministrator else {
            throw LeibrixError(
                .invalidOption, "role \"\(role.prefix(200))\" does not exist, or is an administrator",
                hint: "CREATE ROLE makes one for the page's row policies.")
        }
    }
}
