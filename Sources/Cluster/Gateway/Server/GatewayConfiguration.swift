public import Reactor
public import TokenAuth

public struct GatewayConfiguration: Sendable {
    public var host: String
    /// 0 picks one.
    public var port: UInt16
    public var connectionsMax: Int
    /// nil offers no TLS.
    public var tls: TLSContext?
    /// How workers are spoken to; nil: in plain text.
    public var workers: TLSClientContext?
    /// How long a statement waits for a worker that can take it.
    public var waitMS = 45_000
    public var tokens = TokenSettings()

    var waitNanos: UInt64 { UInt64(min(waitMS, Int(Int32.max))) * 1_000_000 }

    public init(host: String = "127.0.0.1", port: UInt16 = 5_433, connectionsMax: Int = 4_000, tls: TLSContext? = nil, workers: TLSClientContext? = nil) {
        self.host = host
        self.port = port
        self.connectionsMax = connectionsMax
        self.tls = tls
        self.workers = workers
    }
}
