internal import CConnectHooks
internal import Confinement

enum ConnectHooks {
    /// Makes every TCP connection of this process subject to `AddressGuard`.
    static func install() {
        unsafe lbx_connect_hooks_install(
            { address, port in
                guard let address = unsafe address else { return false }
                return AddressGuard.mayConnect(to: unsafe String(cString: address), port: port)
            },
            { name, address in
                guard let name = unsafe name, let address = unsafe address else { return }
                AddressGuard.resolved(unsafe String(cString: name), to: unsafe String(cString: address))
            })
    }
}
