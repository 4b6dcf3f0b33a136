package import Base
internal import Catalog
internal import Confinement
internal import Platform

/// A connector's permission to use its folders and hosts. It is checked at every use, since a grant can be withdrawn
/// and a symbolic link can change.
package struct ConnectorAccess: Sendable {
    private var places: Result<[Place], LeibrixError> = .success([])
    private var checkPlace: PlaceCheck?
    private var addressPolicy: @Sendable () -> AddressPolicy? = { nil }

    /// Allows everything.
    package init() {}

    package init(_ spec: ConnectorSpec, _ context: ConnectorContext) {
        guard context.checkPlace != nil else { return }
        (checkPlace, addressPolicy) = (context.checkPlace, context.addressPolicy)
        let found = Lock<[Place]>([])
        var collecting = context
        collecting.checkPlace = { place in found.withLock { $0.append(place) } }
        collecting.defersPlaceCheck = false
        do throws(LeibrixError) {
            _ = try spec.expanded(collecting)
            places = .success(found.withLock { $0 })
        } catch { places = .failure(error) }
    }

    /// Throws `permissionDenied` unless the tenant has all places that the connector's options name.
    package func verify() throws(LeibrixError) {
        for place in try places.get() { try checkPlace?(place) }
    }

    /// Runs a call of the connector, which can connect only to the tenant's addresses meanwhile.
    package func restricting<T>(_ body: () throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        try AddressGuard.restrictingThread(to: addressPolicy(), body)
    }
}
