internal import Base
internal import Catalog
internal import Reactor
internal import Session

/// All that the answer to a query on datasets depends on at one worker, apart from its session. Names are in lower case.
struct ReadState: Sendable {
    /// By name, the versions of the datasets that have it, in any schema. Empty for a copy that must not be read.
    var datasets: [String: String] = [:]
    /// A digest of the tenant's limits, users and roles.
    var principals: String = ""
    var shared: SharedCatalog = SharedCatalog()
    /// As in `ReadPermit`.
    var shadows: [String: Set<String>] = [:]
    var routines: RoutineNames = RoutineNames()

    init() {}

    var digest: String { Self.digest(json(withCatalog: false).text()) }

    static func digest(_ text: String) -> String { Base64.encode(Digest.sha256(Array(text.utf8))) }

    /// What a replica in this state may read for an anchor. nil if their users, views or schemas differ.
    func permit(for anchor: ReadState, version: UInt64) -> ReadPermit? {
        guard principals == anchor.principals, shared.hasDefinitions(of: anchor.shared.catalog) else { return nil }
        var permit = ReadPermit(version: version)
        permit.differing = Set(datasets.keys).union(anchor.datasets.keys).filter {
            datasets[$0] != anchor.datasets[$0] || datasets[$0] == ""
        }
        permit.shadows = anchor.shadows.merging(shadows) { $0.union($1) }
        permit.routines = anchor.routines
        return permit
    }

    func json(withCatalog: Bool) -> JSON {
        func list(_ names: Set<String>) -> JSON { .array(names.sorted().map { .string($0) }) }
        return [
            "datasets": .object(datasets.sorted { $0.key < $1.key }.map { JSON.Member($0.key, .string($0.value)) }),
            "principals": .string(principals), "functions": list(routines.functions), "types": list(routines.types),
            "shadows": .object(shadows.sorted { $0.key < $1.key }.map { JSON.Member($0.key, list($0.value)) }),
            "catalog_digest": .string(shared.digest), "catalog": withCatalog ? shared.catalog.coded : .null,
        ]
    }

    /// `known` is used if the JSON leaves the catalog out.
    init?(json: JSON, known: SharedCatalog?) {
        func names(_ list: JSON?) -> Set<String> { Set(list?.array?.compactMap(\.string) ?? []) }
        guard let principals = json["principals"]?.string, let digest = json["catalog_digest"]?.string,
            let shared = known?.digest == digest ? known : SharedCatalog(coded: json["catalog"], digest: digest)
        else { return nil }
        (self.principals, self.shared) = (principals, shared)
        (routines.functions, routines.types) = (names(json["functions"]), names(json["types"]))
        for member in json["datasets"]?.members ?? [] { datasets[member.name] = member.value.string }
        for member in json["shadows"]?.members ?? [] { shadows[member.name] = names(member.value) }
    }
}
