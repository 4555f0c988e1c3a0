/**
 * What a program may call in each of Node's bindings. Everything else is not simulated, including the members and
 * bindings that a later version of Node.js adds. Lists are separated by white space, and `*Job` stands for every name
 * with that ending.
 */

export interface BindingRule {
  /** What users know the binding as. */
  readonly feature: string
  /** The members that this runtime implements. One that has not in fact been replaced is refused. */
  readonly replaced?: string
  /** The members that do not reach the host. */
  readonly harmless?: string
  /** The classes whose constructor opens and starts nothing, so that only their methods are refused. */
  readonly handles?: string
}

/** The bindings that can do I/O, or read or change the host's process. */
export const BINDING_RULES: Readonly<Record<string, BindingRule>> = {
  blob: { feature: 'Blob', harmless: 'concat createBlob getDataObject revokeObjectURL storeDataObject' },
  cares_wrap: {
    feature: 'dns',
    replaced: 'ChannelWrap getaddrinfo getnameinfo',
    harmless: 'canonicalizeIP convertIpv6StringToBuffer GetAddrInfoReqWrap GetNameInfoReqWrap QueryReqWrap strerror',
  },
  // These two read the thread's own environment, which is the container's.
  credentials: { feature: 'process', harmless: 'getTempDir safeGetenv' },
  // This leaves out what reads the host's certificates, or configures OpenSSL. `SecureContext` can do both.
  crypto: {
    feature: 'crypto',
    replaced: '*Job DiffieHellman publicEncrypt randomFillSync startLoadingCertificatesOffThread',
    harmless: `certExportChallenge certExportPublicKey certVerifySpkac CipherBase createCryptoKeyClass
      createNativeKeyObjectClass createX509CertificateClass DiffieHellmanGroup ECDH ECDHConvertKey
      getBundledRootCertificates getCachedAliases getCachedMacAliases getCertificateCompressionAlgorithms getCipherInfo
      getCiphers getCryptoKeySlots getCurves getFipsCrypto getFipsCryptoGeneration getHashes getKeyObjectSlots getMacs
      getOpenSSLSecLevelCrypto getPqcKeyTypes getSSLCiphers getUserRootCertificates
      getX509CertificateSnapshot Hash Hmac isCryptoKey isKeyAlgorithmAvailable isKeyObject
      isX509Certificate KeyObjectHandle Mac oneShotDigest parsePKCS12 parseX509 parseX509Snapshot privateDecrypt
      privateEncrypt publicDecrypt resetRootCertStore secureBuffer secureHeapUsed Sign timingSafeEqual
      Verify`,
  },
  ffi: { feature: 'ffi' },
  fs: {
    feature: 'fs',
    replaced: `access chmod chown close copyFile CpDirJob cpSyncCheckPaths cpSyncCopyDir cpSyncOverrideFile existsSync
      fchmod fchown fdatasync fstat fsync ftruncate futimes getFormatOfExtensionlessFile
      internalModuleStat lchown legacyMainResolve lstat lutimes mkdir mkdtemp open openFileHandle read readBuffers
      readdir readdirRecursive ReadFileJob readFileUtf8 readlink realpath rename rmdir rmSync stat unlink utimes
      writeBuffer writeBuffers WriteFileJob writeFileUtf8 writeString`,
    harmless: 'FSReqCallback',
  },
  fs_dir: { feature: 'fs', replaced: 'opendir opendirSync' },
  fs_event_wrap: { feature: 'fs.watch' },
  heap_utils: { feature: 'a heap snapshot' },
  inspector: {
    feature: 'inspector',
    replaced: 'url',
    harmless: `asyncTaskCanceled asyncTaskFinished asyncTaskScheduled asyncTaskStarted consoleCall emitProtocolEvent
      isEnabled registerAsyncHook setConsoleExtensionInstaller setupNetworkTracking`,
  },
  // All threads of the host's process share the locks.
  locks: { feature: 'navigator.locks' },
  modules: {
    feature: 'module',
    replaced:
      'getNearestParentPackageJSON getNearestParentPackageJSONType getPackageScopeConfig getPackageType readPackageJSON',
    harmless: 'getCompileCacheEntry parsePackageJSON saveCompileCacheEntry',
  },
  os: {
    feature: 'os',
    replaced: `getAvailableParallelism getCPUs getFreeMem getHomeDirectory getHostname getInterfaceAddresses getLoadAvg
      getOSInformation getPriority getTotalMem getUptime getUserInfo setPriority`,
  },
  pipe_wrap: { feature: 'a Unix domain socket or a pipe', harmless: 'PipeConnectWrap', handles: 'Pipe' },
  // Most members are replaced on `process`, to which Node has copied them.
  process_methods: {
    feature: 'process',
    harmless: '_getActiveHandles _getActiveRequests getActiveResourcesInfo setEmitWarningSync',
  },
  process_wrap: { feature: 'child_process', handles: 'Process' },
  profiler: { feature: 'code coverage' },
  report: {
    feature: 'process.report',
    replaced: 'getReport',
    harmless: `getCompact getDirectory getExcludeEnv getExcludeNetwork getFilename getSignal setExcludeEnv
      setExcludeNetwork shouldReportOnFatalError shouldReportOnSignal shouldReportOnUncaughtException`,
  },
  signal_wrap: { feature: 'a signal of the host' },
  spawn_sync: { feature: 'child_process' },
  // Even a database in memory can attach a file, and has the host's clock and randomness.
  sqlite: { feature: 'sqlite' },
  tcp_wrap: { feature: 'net', replaced: 'TCP', harmless: 'TCPConnectWrap' },
  tls_wrap: { feature: 'tls', replaced: 'wrap' },
  trace_events: {
    feature: 'trace_events',
    handles: 'CategorySet',
    harmless: 'getCategoryEnabledBuffer getEnabledCategories hasAgent isTraceCategoryEnabled trace',
  },
  tty_wrap: { feature: 'a terminal', replaced: 'isTTY' },
  udp_wrap: { feature: 'dgram', handles: 'UDP' },
  v8: {
    feature: 'v8',
    replaced: 'updateHeapCodeStatisticsBuffer updateHeapSpaceStatisticsBuffer updateHeapStatisticsBuffer',
    harmless: 'cachedDataVersionTag isStringOneByteRepresentation',
  },
  wasi: { feature: 'wasi', handles: 'WASI' },
  watchdog: { feature: 'a signal of the host' },
  webstorage: { feature: 'localStorage or sessionStorage' },
  worker: { feature: 'worker_threads', harmless: 'getEnvMessagePort' },
}

/** The bindings that only compute. Those with a clock or with randomness are made deterministic elsewhere. */
export const COMPUTING_BINDINGS = `async_context_frame async_wrap block_list buffer builtins cjs_lexer config constants
  contextify diagnostics_channel encoding_binding errors http_parser http2 icu
  internal_only_v8 ipc_serdes js_stream messaging
  mksnapshot module_wrap options performance permission sea serdes stream_pipe stream_wrap string_decoder symbols
  task_queue timers types url url_pattern util uv wasm_web_api zlib`
