internal import Base

/// grpc.health.v1: a server that answers serves, with all that it has.
struct HealthService: RPCService {
    static let serviceName = "grpc.health.v1.Health"

    private static let lookMS = 60_000

    let name = serviceName
    private let known: Set<String>

    init(_ names: [String]) { known = Set(names + [""]) }

    func answer(_ method: String, _ request: JSON, _ call: RPCCall) throws(LeibrixError) {
        let service = request["service"]?.string ?? ""
        let isKnown = known.contains(service)
        if method == "Check" {
            guard isKnown else { throw LeibrixError(.undefinedObject, "there is no service \(service) here") }
            return try call.send(["status": "SERVING"])
        }
        try call.send(["status": isKnown ? "SERVING" : "SERVICE_UNKNOWN"])
        // What is here stays until the connection ends.
        while call.pause(milliseconds: Self.lookMS) {}
    }
}
