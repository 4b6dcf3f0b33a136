internal import Catalog
internal import Columnar

/// What all the objects and arrays of a column have, level by level.
struct JSONShape: Sendable {
    private struct Kinds: OptionSet {
        var rawValue: UInt8
        static let boolean = Kinds(rawValue: 1)
        static let integer = Kinds(rawValue: 2)
        static let real = Kinds(rawValue: 4)
        static let uuid = Kinds(rawValue: 8)
        static let time = Kinds(rawValue: 16)
        static let string = Kinds(rawValue: 32)
        static let array = Kinds(rawValue: 64)
        static let object = Kinds(rawValue: 128)
    }

    private var kinds: Kinds = []
    private var numbers: Traits = []
    /// Some number here is one that DuckDB's JSON reader would round.
    private var hasLongReal = false
    /// The elements of arrays, or the values of a map, in at most one shape.
    private var items: [JSONShape] = []
    private var names: [String] = []
    private var fields: [JSONShape] = []
    /// Its objects have too many different keys for a structure.
    private var isMap = false

    /// Adds a value that has been checked.
    mutating func add(_ bytes: [UInt8], _ range: Range<Int>) {
        var cursor = JSONCursor(bytes: bytes, at: range.lowerBound, isAtEnd: true)
        try? add(&cursor, depth: 1)
    }

    private mutating func add(_ cursor: inout JSONCursor, depth: Int) throws(JSONCursor.Stop) {
        var isFirst = true
        if depth < TextFileLimits.typedDepthMax, try cursor.take("[") {
            kinds.insert(.array)
            if items.isEmpty { items = [JSONShape()] }
            while try cursor.hasItem(isFirst: exchange(&isFirst, with: false), closedBy: "]") {
                try items[0].add(&cursor, depth: depth + 1)
            }
        } else if depth < TextFileLimits.typedDepthMax, try cursor.take("{") {
            kinds.insert(.object)
            var expected = 0
            while try cursor.hasItem(isFirst: exchange(&isFirst, with: false), closedBy: "}") {
                let key = try cursor.key()
                if let index = field(cursor.text(key), expected: expected) {
                    try fields[index].add(&cursor, depth: depth + 1)
                    expected = index + 1
                } else {
                    try items[0].add(&cursor, depth: depth + 1)
                }
            }
        } else if let cell = try cursor.value() {
            add(cell, cursor.bytes)
        }
    }

    private mutating func add(_ cell: Cell, _ bytes: [UInt8]) {
        let range = cell.start..<cell.end
        switch cell.kind {
        case .nested: kinds.formUnion([.array, .object])
        case .boolean: kinds.insert(.boolean)
        case .number:
            let number = NumberText(bytes, range, isNative: true)
            let traits = number?.traits ?? (bytes[cell.end - 1].isDigit ? [.scientific, .exceedsDouble] : .scientific)
            let isReal = traits.has([.scientific, .decimalPoint]) || number?.wholeDigits ?? 0 > 38
            kinds.insert(isReal ? .real : .integer)
            numbers.add(traits)
            if isReal, traits.has(.exceedsDouble) { hasLongReal = true }
        case .string, .text, .duration, .percentage:
            guard !kinds.contains(.string) else { return }
            let isUUID =
                range.count == 36
                && range.allSatisfy { index in
                    [8, 13, 18, 23].contains(index - cell.start)
                        ? bytes[index] == Byte.minus : Character(Unicode.Scalar(bytes[index])).isHexDigit
                }
            let isTime = ClockText(bytes, range)?.traits.has([.needsRewrite, .zonedTimestamp, .nanoseconds]) == false
            kinds.insert(isUUID ? .uuid : isTime ? .time : .string)
        }
    }

    /// nil in a map.
    private mutating func field(_ name: String, expected: Int = 0) -> Int? {
        guard !isMap else { return nil }
        if expected < names.count, names[expected] == name { return expected }
        if let known = names.firstIndex(of: name) { return known }
        guard names.count < TextFileLimits.fieldsMax else {
            becomeMap()
            return nil
        }
        names.append(name)
        fields.append(JSONShape())
        return names.count - 1
    }

    private mutating func becomeMap() {
        var values = items.first ?? JSONShape()
        for field in fields { values.merge(field) }
        (items, names, fields, isMap) = ([values], [], [], true)
    }

    mutating func merge(_ other: JSONShape) {
        kinds.formUnion(other.kinds)
        numbers.add(other.numbers)
        hasLongReal = hasLongReal || other.hasLongReal
        if other.isMap { becomeMap() }
        if items.isEmpty { items = other.items } else if let item = other.items.first { items[0].merge(item) }
        for (name, shape) in zip(other.names, other.fields) {
            if let index = field(name) { fields[index].merge(shape) } else { items[0].merge(shape) }
        }
    }

    /// Whether only the value's own text keeps all its digits.
    var losesDigits: Bool {
        hasLongReal || kinds.contains(.real) && numbers.has(.exceedsDouble)
            || (items + fields).contains(where: \.losesDigits)
    }

    /// What `served` has stays as it is, as far as the values fit it. Mixed values stay JSON.
    func type(served: DataType?) -> DataType {
        if served == .json || kinds.isEmpty { return served ?? .json }
        switch kinds {
        case .boolean: return .boolean
        case .integer where served != .double || numbers.has(.exceedsDouble):
            return served == .hugeInt || numbers.has(.exceedsBigInt) ? .hugeInt : .bigInt
        case .integer, .real, [.integer, .real]: return .double
        case .uuid where served != .varchar: return .uuid
        case .time where served != .varchar: return .time
        case _ where kinds.isSubset(of: [.uuid, .time, .string]): return .varchar
        case .array:
            guard case .list(let element)? = served else { return .list(items[0].type(served: nil)) }
            return .list(items[0].type(served: element))
        case .object: return objectType(served: served)
        default: return .json
        }
    }

    private func objectType(served: DataType?) -> DataType {
        var (old, oldValue): ([DataType.Field], DataType?) = ([], nil)
        if case .structure(let fields)? = served { old = fields }
        if case .map(_, let value)? = served { oldValue = value }
        if isMap || oldValue != nil || names.isEmpty && old.isEmpty {
            var map = self
            map.becomeMap()
            return .map(key: .varchar, value: map.items[0].type(served: oldValue))
        }
        let all = old.map(\.name) + names.filter { name in !old.contains { $0.name == name } }
        // A structure's names ignore case.
        guard Set(all.map(ColumnDefinition.folded)).count == all.count, !all.contains("") else { return .json }
        return .structure(
            all.map { name in
                let shape = names.firstIndex(of: name).map { fields[$0] } ?? JSONShape()
                return DataType.Field(name, shape.type(served: old.first { $0.name == name }?.type))
            })
    }
}
