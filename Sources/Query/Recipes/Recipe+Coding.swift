internal import Base
internal import Catalog
internal import Columnar
internal import QueryChecks

extension ShapeName {
    var json: JSON { [.string(String(text)), .string(role), .string(settings)] }

    init?(json: JSON?) {
        guard let parts = json?.array?.compactMap(\.string), parts.count == 3 else { return nil }
        self.init(text: parts[0][...], role: parts[1], settings: parts[2])
    }
}

extension Recipe {
    var json: JSON {
        [
            "shape": name.json, "settings": .object(settings.map { JSON.Member($0, .string($1)) }),
            "samples": .array(samples.compactMap(\.json)), "nanos": .integer(Int64(nanos)),
            "runs": .integer(Int64(runs)), "seen_at": .integer(Int64(seenAtSeconds)),
            "stored_subquery": .bool(readsStoredSubquery), "rollup": .bool(readsRollup),
            "only_datasets": .bool(readsOnlyDatasets),
        ]
    }

    init?(json: JSON) {
        func number(_ name: String, upTo most: Int) -> Int { min(max(Int(json[name]?.integer ?? 0), 0), most) }
        guard let name = ShapeName(json: json["shape"]), let settings = json["settings"]?.members,
            let samples = json["samples"]?.array?.suffix(2).compactMap(Sample.init(json:)), !samples.isEmpty
        else { return nil }
        self.init(
            name: name, settings: Dictionary(settings.map { ($0.name, $0.value.string ?? "") }) { $1 },
            samples: samples, nanos: number("nanos", upTo: RecipeLimits.nanosMax),
            runs: number("runs", upTo: RecipeLimits.runsMax), seenAtSeconds: number("seen_at", upTo: .max),
            readsStoredSubquery: json["stored_subquery"] == true, readsRollup: json["rollup"] == true,
            readsOnlyDatasets: json["only_datasets"] == true)
    }
}

extension Recipe.Sample {
    /// nil with a parameter of a type that dashboards do not filter by.
    fileprivate var json: JSON? {
        let coded: [JSON] = parameters.compactMap { number, parameter in
            parameter.value.json.map { [.integer(Int64(number)), parameter.type.coded, $0] }
        }
        return coded.count == parameters.count ? .some(["sql": .string(sql), "parameters": .array(coded)]) : .none
    }

    fileprivate init?(json: JSON) {
        guard let sql = json["sql"]?.string, let coded = json["parameters"]?.array else { return nil }
        var parameters: [Int: Recipe.Parameter] = [:]
        for entry in coded {
            guard let parts = entry.array, parts.count == 3, let number = parts[0].integer,
                let type = DataType(coded: parts[1]), let value = Value(saved: parts[2])
            else { return nil }
            parameters[Int(number)] = Recipe.Parameter(value: value, type: type)
        }
        self.init(sql: sql, parameters: parameters)
    }
}

extension Value {
    fileprivate var json: JSON? {
        func tagged(_ kind: String, _ numbers: any BinaryInteger...) -> JSON {
            .object([JSON.Member(kind, .array(numbers.map { .string($0.description) }))])
        }
        switch self {
        case .null: return JSON.null
        case .boolean(let value): return .bool(value)
        case .integer(let value): return .integer(value)
        case .string(let value): return .string(value)
        case .double(let value): return tagged("double", value.bitPattern)
        case .decimal(let digits, let width, let scale): return tagged("decimal", digits, width, scale)
        case .date(let days): return tagged("date", days)
        case .timestamp(let micros): return tagged("timestamp", micros)
        case .timestampTZ(let micros): return tagged("timestamptz", micros)
        case .interval(let months, let days, let micros): return tagged("interval", months, days, micros)
        case .uuid(let bits): return tagged("uuid", Int128(truncatingIfNeeded: bits))
        case .list(let values):
            let coded: [JSON] = values.compactMap(\.json)
            return coded.count == values.count ? .array(coded) : .none
        default: return .none
        }
    }

    fileprivate init?(saved json: JSON) {
        switch json {
        case .null: self = .null
        case .bool(let value): self = .boolean(value)
        case .integer(let value): self = .integer(value)
        case .string(let value): self = .string(value)
        case .array(let items): self = .list(items.compactMap(Value.init(saved:)))
        default:
            guard let member = json.members?.first, let numbers = member.value.array else { return nil }
            self.init(kind: member.name, numbers.compactMap { $0.string.flatMap { Int128($0) } })
        }
    }

    private init?(kind: String, _ numbers: [Int128]) {
        func number<T: BinaryInteger>(_ index: Int) -> T { T(truncatingIfNeeded: numbers[index]) }
        switch (kind, numbers.count) {
        case ("double", 1): self = .double(Double(bitPattern: number(0)))
        case ("decimal", 3): self = .decimal(number(0), width: number(1), scale: number(2))
        case ("date", 1): self = .date(number(0))
        case ("timestamp", 1): self = .timestamp(number(0))
        case ("timestamptz", 1): self = .timestampTZ(number(0))
        case ("interval", 3): self = .interval(months: number(0), days: number(1), micros: number(2))
        case ("uuid", 1): self = .uuid(number(0))
        default: return nil
        }
    }
}
