package standby

import (
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"os"
	"slices"
	"sync"

	"pod-agent/internal/config"
)

// publicCAs returns the public root CAs that the charm installed. If they cannot be read, it returns nil, which selects the
// image's trust store. The charm's list is preferred, because private CAs in a custom image would be mistaken for public CAs.
var publicCAs = sync.OnceValue(func() *x509.CertPool {
	text, err := os.ReadFile(config.PublicCAs)
	if err != nil {
		slog.Warn("source: treating the CAs of the image as the public ones", "error", err)
		return nil
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(text)
	return roots
})

// verifySource verifies the source's certificate chain against tls-ca.
//
// As in Redis, the host name is not checked for a certificate from a private CA, because Sentinels and replicas announce
// addresses that certificates rarely include. A certificate from a public CA must match the host or itself be listed in tls-ca,
// because anyone can obtain such a certificate.
func verifySource(presented, trusted []*x509.Certificate, host string) error {
	leaf := presented[0]
	verify := func(roots, intermediates *x509.CertPool) ([][]*x509.Certificate, error) {
		return leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	}
	chains, err := verify(poolOf(trusted), poolOf(presented[1:]))
	if err != nil {
		return err
	}
	mismatch := leaf.VerifyHostname(host)
	if mismatch == nil || slices.ContainsFunc(trusted, leaf.Equal) {
		return nil
	}
	// A host name mismatch is an error only if the certificate comes from a public CA. To detect a public CA, use the verified
	// chain rather than the presented chain. The server could have altered the presented chain to hide the public root.
	if _, err := verify(publicCAs(), poolOf(slices.Concat(chains[0], trusted))); err == nil {
		return mismatch
	}
	return nil
}

func poolOf(certificates []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, each := range certificates {
		pool.AddCert(each)
	}
	return pool
}

// parseCertificates skips blocks that it cannot parse, as AppendCertsFromPEM does.
func parseCertificates(text string) (found []*x509.Certificate) {
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			found = append(found, certificate)
		}
	}
	return found
}
