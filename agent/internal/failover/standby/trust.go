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

// publicCAs returns the roots that the charm has installed, or else nil, which x509 takes for the image's trust store.
// That store is only the fallback, because a custom image may have private CAs in it.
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

// verifySource checks the certificates that a source presents against those of tls-ca.
//
// A private CA is trusted for any host, as in Redis: Sentinels and replicas announce addresses that certificates rarely name.
// Anybody can get a certificate from a public CA, so that must name the host, unless tls-ca has that very certificate.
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
	// Only verified certificates: a server could otherwise hide the path to a public root by omitting or adding some.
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
