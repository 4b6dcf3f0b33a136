// A store that was brought back from a part of its members, or from a copy, counts on from below what was seen before. A new generation makes
// every fence larger than those that were given out, and everybody reads everything anew.
package import Base
internal import ClusterStore
package import EtcdClient
internal import Platform

package enum ClusterRepair {
    /// Blocks until the store answers.
    package static func beginGeneration(_ client: EtcdClient) throws(LeibrixError) {
        let keys = ClusterKeys()
        for _ in 0..<600 {
            if case .success(let generation) = client.attempt({ () throws(EtcdError) in try keys.beginGeneration(client) }) {
                return Log.warning("cluster.generation", .number("generation", generation))
            }
            Pause.milliseconds(100)
        }
        throw LeibrixError(.notReady, "etcd did not come up with the data that is there", hint: "Its messages are above.")
    }
}
