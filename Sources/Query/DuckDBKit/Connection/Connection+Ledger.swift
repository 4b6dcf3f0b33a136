// The Swift side of lbx_ledger.h. Any thread may use it, also while the connection runs a statement.
internal import CDuckDB

/// An entry of the instance's object cache.
package struct CachedObject: Sendable {
    /// Otherwise it holds the rows of a joined relation that workers send to each other.
    package let isJoinIndex: Bool
    /// As "schema.name". Rows that another worker has sent have none.
    package let relation: String?
    package let bytes: Int
    package let hits: Int
    package let buildNanos: Int
    /// The snapshot that it was built from still exists.
    package let hasSource: Bool

    fileprivate init(_ object: lbx_cached_object) {
        isJoinIndex = unsafe object.kind == LBX_CACHED_JOIN_INDEX
        relation = unsafe object.relation.pointee == 0 ? nil : String(cString: object.relation)
        (bytes, hits) = unsafe (Int(object.bytes), Int(object.hits))
        (buildNanos, hasSource) = unsafe (Int(object.build_nanos), object.has_source)
    }
}

/// What the plans on ids keep between statements.
package struct SharedParts: Sendable {
    package let bytes: Int
    package let entries: Int
    package let hits: Int
    /// Freed memory that waits for the next statement.
    package let freeBytes: Int

    package var isEmpty: Bool { entries + freeBytes == 0 }
}

private struct CachedObjectVisitor {
    let isRemoved: (CachedObject) -> Bool
}

extension Connection {
    package var memoryLimitBytes: Int { unsafe Int(clamping: lbx_memory_limit(handle)) }

    /// So many reserved bytes, or fewer if negative, belong to a cache. They never make `isMemoryShort` true.
    package func noteCachedMemory(_ bytes: Int) { unsafe lbx_memory_note_cached(handle, Int64(bytes)) }

    /// Whether the instance's catalog has "schema.name" now.
    package func isPublished(_ relation: String) -> Bool { unsafe lbx_relation_is_published(handle, relation) }

    /// Drops those that no statement has read for a while, or all, and returns what is left.
    @discardableResult
    package func expireSharedParts(all: Bool = false) -> SharedParts {
        let left: lbx_shared_parts = unsafe lbx_shared_parts_expire(handle, all)
        return SharedParts(
            bytes: Int(left.bytes), entries: Int(left.entries), hits: Int(left.hits), freeBytes: Int(left.free_bytes))
    }

    package var cachedObjects: [CachedObject] {
        var all: [CachedObject] = []
        removeCachedObjects { object in
            all.append(object)
            return false
        }
        return all
    }

    package func removeCachedObjects(where isRemoved: @escaping (CachedObject) -> Bool) {
        var visitor: CachedObjectVisitor = CachedObjectVisitor(isRemoved: isRemoved)
        unsafe withUnsafeMutablePointer(to: &visitor) { visitor in
            unsafe lbx_cached_objects_visit(handle, visitor) { context, object in
                unsafe context.unsafelyUnwrapped.assumingMemoryBound(to: CachedObjectVisitor.self).pointee
                    .isRemoved(CachedObject(object.unsafelyUnwrapped.pointee))
            }
        }
    }
}
