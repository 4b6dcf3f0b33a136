internal import Synchronization

/// Ids for the distinct integers or texts of a column. Threads share it: they look values up side by side, and take
/// turns only to add those that are new.
final class ValueDictionary: @unchecked Sendable {
    private enum Table {
        case integers(Interner<Int64>)
        case wide(Interner<Int128>)
        case texts(Interner<Text>)
    }

    private let table: Table
    private let mutex: Mutex<Void> = Mutex(())
    /// To the dictionaries of the columns that this one is joined or merged with.
    private let translations: Mutex<[IdTranslation]> = Mutex([])
    private let borrowed: Atomic<Int> = Atomic(0)

    init(_ kind: ValueKind) {
        table = kind == .text ? .texts(Interner()) : kind == .wide ? .wide(Interner()) : .integers(Interner())
    }

    /// The values that it has only for the sake of another column.
    var borrowedCount: Int { borrowed.load(ordering: .relaxed) }

    /// With those of its translations.
    var bytes: Int { translations.withLock { $0.reduce(0) { $0 + $1.bytes } } + size.bytes }

    func translation(to target: ValueDictionary) -> IdTranslation {
        let all = translations.withLock { $0 }
        if let known = all.first(where: { $0.target === target }) { return known }
        let made = IdTranslation(to: target, addsValues: true)
        let kept = all.filter { $0.target != nil }.suffix(KernelLimits.translationsMax - 1) + [made]
        translations.withLock { $0 = Array(kept) }
        return made
    }

    /// As `intern`, for the values of another column.
    func borrow(_ values: Values, hashes: Buffer<UInt64>, into ids: Buffer<UInt32>) {
        let before = size.count
        _ = intern(values, hashes: hashes, into: ids)
        borrowed.add(size.count - before, ordering: .relaxed)
    }

    /// Sets the ids of the first `ids.count` values, of which none is NULL. One that it lacks gets the greatest number.
    func find(_ values: Values, hashes: Buffer<UInt64>, into ids: Buffer<UInt32>) {
        func find<Key>(_ keys: Buffer<Key>, in interner: Interner<Key>) {
            _ = mutex.withLock { _ in interner.view }.find(keys.prefix(ids.count), hashes: hashes, into: ids)
        }
        switch table {
        case .integers(let own): find(values.integers, in: own)
        case .wide(let own): find(values.memory, in: own)
        case .texts(let own): find(values.texts, in: own)
        }
    }

    var size: (count: Int, bytes: Int) {
        mutex.withLock { _ in
            switch table {
            case .integers(let own): (own.count, own.bytes)
            case .wide(let own): (own.count, own.bytes)
            case .texts(let own): (own.count, own.bytes)
            }
        }
    }

    /// Sets the ids of the first `ids.count` values. A NULL gets that of a value that is not; of zero, if all are.
    /// Returns the bytes by which the dictionary has grown.
    func intern(_ values: Values, hashes: Buffer<UInt64>, into ids: Buffer<UInt32>) -> Int {
        func add<Key>(_ keys: Buffer<Key>, to interner: Interner<Key>, zero: Key) -> Int {
            if values.hasNulls {
                let filler = ids.indices.first { !values.nulls[$0] }.map { keys[$0] } ?? zero
                for index in ids.indices where values.nulls[index] { keys[index] = filler }
            }
            let keys = keys.prefix(ids.count)
            let absentCount = mutex.withLock { _ in interner.view }.find(keys, hashes: hashes, into: ids)
            guard absentCount > 0 else { return 0 }
            return mutex.withLock { _ in
                let before = interner.bytes
                interner.add(absentCount, of: keys, hashes: hashes, into: ids)
                return interner.bytes - before
            }
        }
        switch table {
        case .integers(let own): return add(values.integers, to: own, zero: 0)
        case .wide(let own): return add(values.memory, to: own, zero: 0)
        case .texts(let own): return add(values.texts, to: own, zero: Text())
        }
    }

    /// The values of codes, which are ids plus `first`, and NULL below that. Texts live as long as the dictionary.
    func gather(_ codes: Buffer<UInt32>, from first: UInt32, into values: inout Values) {
        var least = UInt32.max
        for index in codes.indices { least = min(least, codes[index]) }
        values.hasNulls = least < first
        if values.hasNulls { for index in codes.indices { values.nulls[index] = codes[index] < first } }
        func read<Key>(_ interner: Interner<Key>, into result: Buffer<Key>, zero: Key) {
            let view = mutex.withLock { _ in interner.view }
            defer { extendLifetime(view) }
            let keys = view.keys
            for index in codes.indices { result[index] = codes[index] < first ? zero : keys[id: codes[index] &- first] }
        }
        switch table {
        case .integers(let own): read(own, into: values.integers, zero: 0)
        case .wide(let own): read(own, into: values.memory, zero: 0)
        case .texts(let own): read(own, into: values.texts, zero: Text())
        }
    }

    /// Replaces each id that is not NULL by its value. Texts live as long as the dictionary.
    func resolve(_ column: ResultColumn) {
        mutex.withLock { _ in
            for index in column.values.indices where !column.nulls[index] {
                let id = Int(column.values[index])
                switch table {
                case .integers(let own): column.values[index] = Int128(own.keys[id])
                case .wide(let own): column.values[index] = own.keys[id]
                case .texts(let own): column.values.viewed(as: Text.self)[index] = own.keys[id]
                }
            }
        }
    }
}
