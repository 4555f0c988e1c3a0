/** The part of the registry in `features.ts` that concerns the API server and its extensions. */

import type { SimulationGap } from '#actor-model/contract'

export const API_SERVER_GAPS = {
  'admission-webhook': {
    category: 'assumed',
    assumed:
      'The simulator does not run the code of this admission webhook. It assumed that the webhook allows every request unchanged, as long as its pod can be reached. The real webhook may reject or modify objects.',
    override: "Write the webhook's logic as a function in the `webhooks.admission` option.",
  },
  'conversion-webhook': {
    category: 'assumed',
    assumed:
      'The simulator does not run the code of this conversion webhook, and assumed that it changes only `apiVersion`. Fields that differ between the versions are not converted.',
    override: "Write the webhook's logic as a function in the `webhooks.conversion` option.",
  },
  'webhook-ca-bundle': {
    category: 'assumed',
    assumed:
      'The `caBundle` of this webhook is missing or contains no certificate. The simulator assumed that something injects a valid one. If nothing does, a real API server cannot call the webhook.',
    override: 'Set the `caBundle`, or check on a real cluster that a Job or cert-manager injects it.',
  },
  'webhook-endpoint': {
    category: 'assumed',
    assumed:
      'The simulator could not simulate the network path to this webhook, and assumed that the webhook is reachable. That happens if its Service leads to a fake node or an address outside the simulation, or has `internalTrafficPolicy: Local`. A real call may fail.',
    override:
      "Run the webhook's pod on an ordinary node. For a Service with `internalTrafficPolicy: Local`, set the option `systemPods: true`.",
  },
  'converted-field-ownership': {
    category: 'unmodelled',
    assumed:
      'This custom resource is written in several API versions, and the simulator does not convert field ownership between them. Server-side apply therefore misses conflicts and removals of fields whose names differ between the versions.',
    override: 'Write each object in only one API version.',
  },
  'apply-migration': {
    category: 'assumed',
    assumed:
      'An object that was created with client-side apply is now applied with `--server-side`. The simulator assumed that fields which the new manifest omits stay in the object. The real kubectl removes them.',
    override: 'Use `--server-side` from the first apply on.',
  },
  'converted-field-selector': {
    category: 'unmodelled',
    assumed:
      'The simulator evaluates field selectors on the stored version of a custom resource, without calling its conversion webhook. A selector for another version may therefore match the wrong objects.',
    override: 'Use field selectors only with the storage version, or select by labels.',
  },
  'webhook-url': {
    category: 'unmodelled',
    assumed:
      'This webhook is configured with a URL, which the simulator calls only under `orrery serve`. The object was accepted unchanged, although the real webhook may reject or modify it.',
    override:
      "Use `orrery serve`, or write the webhook's logic as a function in the `webhooks.admission` or `webhooks.conversion` option.",
  },
  'api-service': {
    category: 'unmodelled',
    assumed:
      'The simulator does not simulate aggregated APIs. This APIService is Available while its Service has a ready endpoint, but its API does not appear in discovery and answers no requests.',
    override:
      'Set the `metricsServer` option if you need metrics.k8s.io. Test other aggregated APIs on a real cluster.',
  },
  'node-authorizer': {
    category: 'unmodelled',
    assumed:
      "The simulator does not simulate the Node authorizer or NodeRestriction. A client with a node's identity may do anything except approve or sign certificates, which is far more than a real cluster allows.",
    override: 'Test the permissions of nodes on a real cluster.',
  },
  audit: {
    category: 'assumed',
    assumed:
      'The simulator has no audit log, and assumed that you do not need the violations that Pod Security or an admission policy only audits. They are not shown anywhere.',
    override:
      'Report them as warnings too, with the namespace label `pod-security.kubernetes.io/warn` or the validation action `Warn`.',
  },
  'admission-scope': {
    category: 'assumed',
    assumed:
      'The simulator assumed that this admission rule is not needed for a few special requests, and skips it for them. It runs no admission for access reviews and token reviews, and no mutation for Evictions, CONNECT requests such as `exec`, or webhook configurations.',
    override: 'Test these rules on a real cluster.',
  },
  'validation-rule': {
    category: 'assumed',
    assumed:
      'The simulator assumed that every string is valid for the schema formats `bsonobjectid`, `isbn`, `creditcard` and `rgbcolor`, which a real API server checks. Its CEL also does not accept an offset such as `+02:00` as a time zone.',
    override: 'Use a `pattern` in place of the format, or a named time zone such as `Europe/Berlin`.',
  },
  'certificate-request': {
    category: 'assumed',
    assumed:
      'The simulator assumed that the signature of this CertificateSigningRequest is valid. A real API server rejects a malformed request at once, whereas here it fails only when it is signed.',
    override: 'Check the request with `openssl req -verify`.',
  },
  'ip-family': {
    category: 'assumed',
    assumed:
      'This Service asks for IPv6 or dual stack, and the simulator assumed a cluster with only IPv4. A Service that prefers dual stack gets one address, and a Service that requires IPv6 is rejected.',
    override: 'Test IPv6 on a real cluster.',
  },
  'bootstrap-repair': {
    category: 'assumed',
    assumed:
      'The `kubernetes` Service or its endpoints were edited, and the simulator assumed that the edit stays. A real API server may undo it within 10 s.',
    override: 'Delete the object to have the API server restore it.',
  },
  'api-warning': {
    category: 'assumed',
    assumed:
      "The simulator assumed that you do not need some warnings of a real API server. It does not fill a policy's `status.typeChecking`, and does not warn of a TLS key that does not match its certificate, invalid values that an update leaves unchanged, or unknown fields in a JSON patch over HTTP. It also drops webhook warnings for CONNECT requests.",
    override: 'Look for these warnings on a real cluster.',
  },
  'api-path': {
    category: 'unmodelled',
    assumed:
      'The simulator does not simulate this path of the API server, and answered 404. It lacks the metrics, OIDC discovery, `/flagz`, `/statusz` and the index of paths.',
    override: 'Read the path on a real cluster. To verify a token without OIDC discovery, use a TokenReview.',
  },
} as const satisfies Readonly<Record<string, SimulationGap>>
