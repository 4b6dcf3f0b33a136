// A statement that an index or a few rows answer, as a session keeps it: planned once, run without parser, planner or engine. It is good
// for one version of the definitions; when they change it is planned again. The general plan beside it takes over when a range
// turns out to hold more rows than an index should fetch.
internal import Base
internal import Catalog
internal import Collations
internal import Columnar
internal import Platform
package import SQLPlanning
internal import SQLSyntax

package final class PointStatement: Sendable {
    /// The way for everything else, planned over the same text.
    enum General: Sendable {
        /// nil until it is needed, where the analyzer has told parameters and columns.
        case query(EnginePlan?)
        case change(GeneralChange)
    }

    /// The evaluator compares text only by its bytes.
    private enum CollationNeed {
        case never, always
        /// It reads a mirror, whose source's collations may be imported at any time.
        case ofSource(mayOrder: Bool)
    }

    let parsed: ParsedQuery
    let text: StatementText
    let clientTypes: [DataType?]
    let parameterTypes: [DataType]
    package let plan: PointPlan
    let general: General
    package let version: PlanVersion
    let columns: [ResultColumn]
    /// What the user must be allowed to do with the plan's tables.
    let privileges: [TablePrivilege]
    /// None, one, or the two of a join.
    let tables: [PointTable]
    let hasFixedLengths: Bool
    /// Of a change.
    let tagOfOneRow: String
    package let layout: PointLayout
    let usesLocalTime: Bool
    private let collationNeed: CollationNeed
    package let readsAllRows: Bool
    /// The general plan that was made when it was first needed, and the settings that it was made with.
    let lateQuery = Lock<(profile: ExecutionProfile, plan: EnginePlan)?>(nil)

    init(
        parsed: ParsedQuery, text: StatementText, clientTypes: [DataType?], parameterTypes: [DataType], plan: PointPlan,
        general: General,
        version: PlanVersion, columns: [ResultColumn], privileges: [TablePrivilege], collation: String
    ) {
        self.parsed = parsed
        self.text = text
        self.clientTypes = clientTypes
        self.parameterTypes = parameterTypes
        self.plan = plan
        self.general = general
        self.version = version
        self.columns = columns
        self.privileges = privileges
        layout = PointLayout(columns.map(\.type))
        tables = plan.tables
        hasFixedLengths = tables.contains(where: \.definition.hasFixedLengths)
        tagOfOneRow = if case .change(let change) = general { Self.tag(change, rows: 1) } else { "" }
        usesLocalTime = plan.usesLocalTime
        collationNeed = Self.collationNeed(parsed.text, tables, columns, standard: collation)
        readsAllRows = if case .select(let select) = plan, case .all = select.source.access { true } else { false }
    }

    private static func collationNeed(
        _ text: SQLText, _ tables: [PointTable], _ results: [ResultColumn], standard: String
    )
        -> CollationNeed
    {
        if tables.contains(where: { $0.definition.mayNeedOwnCase(in: text, standard: standard) }) { return .always }
        if CollationName.hasOwnCase(standard), text.mayDependOnCase { return .always }
        let isCollated: Bool = standard != CollationName.bytes || tables.contains { $0.definition.hasLocales }
        guard isCollated || tables.contains(where: { $0.definition.mirror != nil }) else { return .never }
        var columns: [(name: String, type: DataType)] = results.map { (name: $0.name, type: $0.type) }
        for table in tables { columns += table.definition.columns.map { (name: $0.name, type: $0.type) } }
        let plain: Set<String> = Set(columns.map(\.name)).subtracting(columns.filter(\.type.mayHoldText).map(\.name))
        let checks: [String] = tables.filter { !$0.checks.isEmpty }.flatMap { $0.definition.checks.map(\.sql) }
        let mayOrder: Bool =
            text.mayOrderText(plain: plain)
            || checks.contains { (try? SQLText($0))?.mayOrderText(plain: plain) != false }
        if isCollated, mayOrder { return .always }
        let readsMirror: Bool = tables.contains { $0.definition.mirror != nil }
        return readsMirror ? .ofSource(mayOrder: mayOrder || text.mayDependOnCase) : .never
    }

    func needsCollation(_ collations: CollationState) -> Bool {
        switch collationNeed {
        case .never: false
        case .always: true
        case .ofSource(let mayOrder):
            collations.current.map { mayOrder || $0.mayUseSpecialColumn(parsed.text) } ?? false
        }
    }

    static func tag(_ change: GeneralChange, rows: Int) -> String {
        change.statement.command == "INSERT" ? "INSERT 0 \(rows)" : "\(change.statement.command) \(rows)"
    }
}

extension PointPlan {
    /// What the client gets: a SELECT's columns, or RETURNING's.
    var outputs: [PointOutput] {
        switch self {
        case .select(let plan): plan.outputs
        case .update(let plan): plan.returning
        case .delete(let plan): plan.returning
        case .insert(let plan): plan.returning
        }
    }

    fileprivate var tables: [PointTable] {
        switch self {
        case .select(let plan): [plan.join?.outer.target, plan.source.target].compactMap { $0 }
        case .update(let plan): [plan.source.target].compactMap { $0 }
        case .delete(let plan): [plan.source.target].compactMap { $0 }
        case .insert(let plan): [plan.target]
        }
    }
}
