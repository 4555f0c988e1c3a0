/** Replaces the cluster's certificate in places where it is never verified. */
export const PLACEHOLDER_CERTIFICATE = '-----BEGIN CERTIFICATE-----\nb3JyZXJ5\n-----END CERTIFICATE-----\n'
