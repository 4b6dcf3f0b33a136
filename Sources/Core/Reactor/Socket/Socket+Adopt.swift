// Connections that came another way than by a listener.
public import Base
internal import CLinux
internal import Glibc
internal import Platform

extension EventLoopGroup {
    /// Takes a connected descriptor and calls `begin` with its socket, on the socket's loop. What no loop can take is closed.
    public func adopt(_ descriptor: Int32, peer: Peer, _ begin: @escaping @Sendable (Socket) -> Void) {
        let loop = leastLoaded
        _ = fcntl(descriptor, F_SETFL, O_NONBLOCK)
        loop.connectionOpened()
        loop.execute {
            do throws(LeibrixError) { begin(try Socket(descriptor: descriptor, peer: peer, loop: loop)) } catch {
                Log.warning("connection.refused", .text("peer", peer.description), .text("reason", error.message))
            }
        }
    }
}

extension Socket {
    /// Two connected ends: one on this socket's loop, and one that the caller gives away or closes. Call on the loop.
    public func makePair() throws(LeibrixError) -> (near: Socket, far: Int32) {
        var ends: [Int32] = [-1, -1]
        guard unsafe lbx_socket_pair(&ends) == 0 else { throw .connectionLost("no socket pair: \(unsafe String(cString: strerror(errno)))") }
        loop.connectionOpened()
        do throws(LeibrixError) { return (try Socket(descriptor: ends[0], peer: peer, loop: loop), ends[1]) } catch {
            _ = Glibc.close(ends[1])
            throw error
        }
    }
}
