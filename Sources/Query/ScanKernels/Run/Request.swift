// lbx_kernel_request.h in Swift's terms. All of it is borrowed from the host for one run.
internal import CScanKernels

struct Column {
    let kind: ValueKind
    let signature: String
    let name: String
    /// Estimated, in the whole dataset.
    let distinct: Int
    /// Of a path into a nested column: the expression that has the same signature, and gives its values.
    var path: Int?
}

/// A value for each row. Where a condition fails it is NULL, or zero.
struct Input {
    enum Source {
        case column(Int)
        case constant(Int64)
        case expression(Int)
    }

    let source: Source
    let kind: ValueKind
    let conditions: [Filter]
    let isZeroOtherwise: Bool

    /// The column whose ids and bounds are also those of the input.
    var column: Int? {
        guard case .column(let column) = source, !isZeroOtherwise else { return nil }
        return column
    }

    /// Those that it and its conditions evaluate.
    var expressions: [Int] {
        let tested = conditions.filter(\.isExpression).map(\.source)
        if case .expression(let own) = source { return tested + [own] }
        return tested
    }
}

struct Key {
    let input: Input
    let steps: TimeSteps?
}

/// What the host can evaluate. Rows whose operands are identical have identical values.
struct HostExpression {
    enum Operand {
        case column(Int)
        case expression(Int)
    }

    let kind: ValueKind
    let operands: [Operand]
    /// Of its only operand.
    let steps: TimeSteps?
    /// nil unless its values are worth keeping for later runs.
    let signature: String?
    let mayFail: Bool
    /// It reads a result of the running statement, so nothing that is computed from it can be kept.
    let isTransient: Bool

    /// The operands whose values the host is given.
    var arguments: [Int] { operands.compactMap { if case .expression(let index) = $0 { index } else { nil } } }
}

struct Measure {
    enum Kind: UInt32 { case count, sum, min, max, distinct, quantile, squares, moments, set, values, counts }

    let kind: Kind
    let input: Input
    /// The other input of moments of two.
    let second: Input?
    let quantile: lbx_kernel_quantile
}

/// Only the groups that may be among the first `count` by a measure are needed.
struct Top {
    let count: Int
    let measure: Int
    let isAscending: Bool
}

struct Request {
    let host: Host
    let columns: [Column]
    let scans: [Scan]
    /// Those that the kernels evaluate themselves, and the others.
    let filters: [Filter]
    let expressionFilters: [Filter]
    /// Expressions too. They run on the selection that the others leave for the cache.
    let transientFilters: [Filter]
    let expressions: [HostExpression]
    /// Of the expression filters whose results may be kept, by their expressions.
    let conditionSignatures: [Int: String]
    let datasetRows: Int
    let keys: [Key]
    let measures: [Measure]
    let timeColumn: Int
    let filterSignature: String
    let wantsSteps: Bool
    let top: Top?
    let order: lbx_kernel_order?

    init(_ native: lbx_kernel_request) {
        host = unsafe Host(native.host)
        let expressions = unsafe (0..<native.expression_count).map { unsafe HostExpression(native.expressions[$0]) }
        let columns = unsafe Buffer<lbx_kernel_column>(native.columns, count: native.column_count).map { own in
            let signature: String = unsafe String(cString: own.signature)
            return unsafe Column(
                kind: ValueKind(own.kind), signature: signature, name: String(cString: own.name),
                distinct: Int(clamping: own.distinct), path: expressions.firstIndex { $0.signature == signature })
        }
        self.columns = columns
        let texts = UnpackedTexts()
        scans = unsafe (0..<native.scan_count).map { unsafe Scan(native.scans[$0], index: $0, columns, texts) }
        let all = unsafe (0..<native.filter_count).map { unsafe Filter(native.filters[$0], columns) }
        let own = all.filter { !$0.isExpression }
        self.expressions = expressions
        // A path is computed for the rows that the other filters leave.
        filters = own.filter { $0.paths(among: columns).isEmpty } + own.filter { !$0.paths(among: columns).isEmpty }
        expressionFilters = all.filter { $0.isExpression && !expressions[$0.source].isTransient }
        transientFilters = all.filter { $0.isExpression && expressions[$0.source].isTransient }
        var signatures: [Int: String] = [:]
        for index in unsafe 0..<native.filter_count where all[index].isExpression {
            guard let text = unsafe native.filters[index].values?.pointee.low,
                let signature = unsafe UnsafePointer<CChar>(bitPattern: UInt(text))
            else { continue }
            signatures[all[index].source] = unsafe String(cString: signature)
        }
        conditionSignatures = signatures
        order = unsafe native.order.is_set ? native.order : nil
        datasetRows = unsafe Int(native.dataset_rows)
        keys = unsafe (0..<native.key_count).map {
            unsafe Key(input: Input(native.keys[$0].input, columns), steps: TimeSteps(native.keys[$0].steps))
        }
        measures = unsafe (0..<native.measure_count).map { index in
            let measure = unsafe native.measures[index]
            return unsafe Measure(
                kind: Measure.Kind(rawValue: measure.kind.rawValue) ?? .count, input: Input(measure.input, columns),
                second: measure.has_second ? Input(measure.second, columns) : nil, quantile: measure.quantile)
        }
        (timeColumn, wantsSteps) = unsafe (Int(native.time_column), native.wants_steps)
        filterSignature = unsafe String(cString: native.filter_signature)
        let wanted = unsafe Top(
            count: Int(native.top_count), measure: Int(native.top_measure), isAscending: native.top_is_ascending)
        top = wanted.count > 0 ? wanted : nil
    }
}

extension Int128 {
    fileprivate init(_ native: lbx_kernel_value) {
        self = Int128(Int64(bitPattern: native.high)) << 64 | Int128(native.low)
    }
}

extension ValueKind {
    fileprivate init(_ native: lbx_value_kind) { self = ValueKind(rawValue: native.rawValue) ?? .opaque }
}

extension TimeSteps {
    fileprivate init?(_ native: lbx_kernel_steps) {
        guard unsafe native.count > 0 else { return nil }
        unsafe self.init(
            starts: Buffer(native.starts, count: native.count), ids: Buffer(native.ids, count: native.count))
    }
}

extension HostExpression {
    fileprivate init(_ native: lbx_kernel_expression) {
        (kind, steps, mayFail) = unsafe (ValueKind(native.kind), TimeSteps(native.steps), native.may_fail)
        isTransient = unsafe native.is_transient
        signature = unsafe native.signature.map { unsafe String(cString: $0) }
        operands = unsafe Buffer<lbx_kernel_operand>(native.operands, count: native.operand_count).map {
            $0.is_expression ? .expression(Int($0.source)) : .column(Int($0.source))
        }
    }
}

extension Input {
    fileprivate init(_ native: lbx_kernel_input, _ columns: [Column]) {
        switch unsafe native.kind {
        case LBX_INPUT_COLUMN: source = unsafe .column(Int(native.source))
        case LBX_INPUT_CONSTANT: source = unsafe .constant(native.constant)
        default: source = unsafe .expression(Int(native.source))
        }
        (kind, isZeroOtherwise) = unsafe (ValueKind(native.value_kind), native.otherwise_zero)
        conditions = unsafe (0..<native.condition_count).map { unsafe Filter(native.conditions[$0], columns) }
    }
}

extension Filter {
    fileprivate init(_ native: lbx_kernel_filter, _ columns: [Column]) {
        (source, isNegated) = unsafe (Int(native.source), native.is_negated)
        let values = unsafe Buffer<lbx_kernel_value>(native.values, count: native.value_count)
        switch unsafe native.kind {
        case LBX_FILTER_ANY, LBX_FILTER_ALL:
            let parts = unsafe (0..<native.part_count).map { unsafe Filter(native.parts[$0], columns) }
            test = unsafe native.kind == LBX_FILTER_ANY ? .any(parts) : .all(parts)
        case LBX_FILTER_RANGE where columns[source].kind == .real:
            test = unsafe .realRange(low: native.low, high: native.high)
        case LBX_FILTER_RANGE: test = unsafe .range(low: native.low, high: native.high)
        case LBX_FILTER_NOT_NULL: test = .notNull
        case LBX_FILTER_KEYS where columns[source].kind == .text:
            test = .keys(hashes: values.viewed(as: Text.self).map(\.hash), integers: [])
        case LBX_FILTER_KEYS where columns[source].kind == .wide:
            test = .keys(hashes: values.map { Int128($0).hash }, integers: [])
        case LBX_FILTER_KEYS:
            let keys: [Int64] = values.map { Int64(bitPattern: $0.low) }
            test = .keys(hashes: keys.map(\.hash), integers: keys)
        case LBX_FILTER_VALUES where columns[source].kind == .text:
            test = .texts(ValueSet(values.viewed(as: Text.self).map { $0 }))
        case LBX_FILTER_VALUES where columns[source].kind == .wide:
            test = .wide(ValueSet(values.map { Int128($0) }))
        case LBX_FILTER_VALUES:
            let keys = values.map { Int64(bitPattern: $0.low) }
            test = IntegerTable(keys).map { .members($0) } ?? .integers(ValueSet(keys))
        default: test = .expression
        }
    }
}

extension Scan {
    fileprivate convenience init(_ native: lbx_kernel_scan, index: Int, _ columns: [Column], _ texts: UnpackedTexts) {
        let rows = unsafe Int(native.rows)
        unsafe self.init(
            index: index, group: GroupKey(epoch: native.epoch, ordinal: native.ordinal), rows: rows,
            step: Int(native.step), range: native.has_range ? (native.low, native.high) : nil,
            chunks: columns.indices.map { unsafe Chunk(native.chunks[$0], kind: columns[$0].kind, rows: rows, texts) })
        filterVersion = unsafe native.filter_version
        visible = unsafe native.visible.map { unsafe Buffer($0, count: wordCount(bits: rows)) }
    }
}

extension Chunk {
    fileprivate init(_ native: lbx_kernel_chunk, kind: ValueKind, rows: Int, _ texts: UnpackedTexts) {
        let encoding = unsafe Encoding(rawValue: native.encoding) ?? .other
        let (width, stored) = unsafe (Int(native.width), encoding == .constant ? 1 : rows)
        unsafe self.init(encoding: encoding, width: width, data: Buffer(native.data, count: stored * width))
        base = unsafe encoding == .frame ? native.base : 0
        validity = unsafe native.validity.map { unsafe Buffer($0, count: wordCount(bits: rows)) }
        if unsafe native.has_bounds {
            let (least, greatest) = unsafe (native.min, native.max)
            // Statistics do not tell the two zeros apart.
            bounds = kind == .real ? flipNegative(least) - 1...flipNegative(greatest) + 1 : least...greatest
        }
        guard kind == .text else { return }
        if encoding == .packed { unpackedTexts = texts }
        offsets =
            encoding == .dictionary
            ? unsafe Buffer(native.dictionary_offsets, count: Int(native.dictionary_count) + 1)
            : unsafe Buffer(native.data, count: stored + 1)
        // The offsets, which give its size, have not been verified yet.
        heap = unsafe Buffer(native.heap, count: Int(UInt32.max))
    }
}
