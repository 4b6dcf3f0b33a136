internal import Glibc

/// Work that something saves or would save, in rows that a filter reads. It decays with the number of runs.
struct Benefit: Sendable {
    private var value: Double = 0
    private var notedAt: Int = 0

    func value(at run: Int) -> Double { value * exp2(Double(notedAt - run) / KernelLimits.halfLifeRuns) }

    mutating func add(_ rows: Int, at run: Int) { (value, notedAt) = (value(at: run) + Double(rows), run) }
}

protocol Sized: Sendable { var bytes: Int { get } }

extension GroupIds: Sized {}
extension RowIndex: Sized {}
extension BlockBounds: Sized {}

/// What is kept for each row group of one column. It is evicted as a whole.
struct Derived<Element: Sized>: Sendable {
    private(set) var groups: [GroupKey: Element] = [:]
    private(set) var bytes: Int = 0
    var benefit: Benefit = Benefit()

    mutating func add(_ element: Element, for group: GroupKey) {
        bytes += element.bytes - (groups.updateValue(element, forKey: group)?.bytes ?? 0)
    }

    mutating func keep(epochs: Set<UInt64>) {
        groups = groups.filter { epochs.contains($0.key.epoch) }
        bytes = groups.values.reduce(0) { $0 + $1.bytes }
    }
}

/// All that is derived from one column, or computed of one expression.
struct ColumnCache: Sendable {
    enum Kind: CaseIterable { case ids, index, bounds, values }

    var name: String
    var ids: Derived<GroupIds> = Derived()
    var idsHits: Int = 0
    var dictionary: ValueDictionary?
    var dictionaryBytes: Int = 0
    /// Row groups whose values are in the dictionary, retired ones too.
    var internedGroups: Int = 0
    /// Rows that queries have numbered without stored ids since these were last built.
    var numberedRows: Int = 0
    /// What ids took when they were last evicted, which an estimate may have missed.
    var idsBytesPerGroup: Int = 0

    var index: Derived<RowIndex> = Derived()
    /// Selective queries that no index served.
    var indexDemand: Int = 0
    var indexHits: Int = 0
    var isIndexDeclared: Bool = false
    /// The source has an index on it. That counts until this one is first evicted.
    var isIndexAdvised: Bool = false
    var wasIndexEvicted: Bool = false
    var bounds: Derived<BlockBounds> = Derived()
    var values: KeptValues = KeptValues()

    init(name: String) { self.name = name }

    var wantsIndex: Bool { isIndexDeclared || isIndexAdvised || indexDemand >= KernelLimits.indexDemandMin }

    func bytes(of kind: Kind) -> Int {
        switch kind {
        case .ids: ids.bytes + dictionaryBytes
        case .index: index.bytes
        case .bounds: bounds.bytes
        case .values: values.bytes
        }
    }

    /// Bounds are small, and made again by the next query. A declared index yields to them alone.
    func benefit(of kind: Kind, at run: Int) -> Double {
        switch kind {
        case .bounds: .infinity
        case .values: values.benefit.value(at: run)
        case .ids: ids.benefit.value(at: run)
        case .index: isIndexDeclared ? .greatestFiniteMagnitude : index.benefit.value(at: run)
        }
    }

    mutating func evict(_ kind: Kind) {
        switch kind {
        case .ids:
            idsBytesPerGroup = bytes(of: .ids) / max(internedGroups, 1)
            ids.keep(epochs: [])
            (dictionary, dictionaryBytes, internedGroups, numberedRows) = (nil, 0, 0, 0)
        case .index:
            index.keep(epochs: [])
            (indexDemand, isIndexAdvised, wasIndexEvicted) = (0, false, true)
        case .bounds: bounds.keep(epochs: [])
        case .values: values.evict()
        }
    }

    mutating func keep(epochs: Set<UInt64>) {
        ids.keep(epochs: epochs)
        index.keep(epochs: epochs)
        bounds.keep(epochs: epochs)
        values.byRow.keep(epochs: epochs)
        values.chunks.keep(epochs: epochs)
        if epochs.isEmpty { values.evict() }
        // A dictionary cannot forget values, so it starts again once most of its row groups have retired.
        if internedGroups > 2 * ids.groups.count { evict(.ids) }
    }
}
