extension TableCatalog {
    /// What made this catalog of `old`, done to `other`. Each object is to be changed on one of the two ways alone; the caller has seen to
    /// that. O(all objects).
    public func moved(from old: TableCatalog, onto other: TableCatalog) -> TableCatalog {
        var result = other
        result.replaceStorage(merging: self, from: old)
        return result
    }
}

/// What made `mine` of `old`, done to `other`.
package func merged<Key: Hashable, Value>(
    _ mine: [Key: Value], from old: [Key: Value], onto other: [Key: Value], isSame: (Value, Value) -> Bool
) -> [Key: Value] {
    var result = other
    for key in old.keys where mine[key] == nil { result[key] = nil }
    for (key, value) in mine where !(old[key].map { isSame($0, value) } ?? false) { result[key] = value }
    return result
}
