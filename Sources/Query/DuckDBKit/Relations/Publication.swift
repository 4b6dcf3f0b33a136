package import Base

/// The arguments of `RelationCatalog.publish`.
package struct Publication: Sendable {
    package var changes: [RelationChange]
    package var overlay: UInt64 = 0
    package var ended: UInt64 = 0
    package var otherNames: [String: String]?

    package init(_ changes: [RelationChange], overlay: UInt64 = 0) { (self.changes, self.overlay) = (changes, overlay) }
}

/// Sees every publication of a catalog, and can add what must change in the same moment.
package protocol PublicationFilter: Sendable {
    /// Returns the catalog's version, as `apply` does.
    func publish(_ publication: Publication, apply: (Publication) throws(LeibrixError) -> UInt64) throws(LeibrixError)
        -> UInt64
}
