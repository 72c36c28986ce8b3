// Command cacher times consistent GETs through the watch cache of the Kubernetes API server.
//
// Each round updates a ConfigMap, and then gets it and a Secret from their caches. The Secret's
// watch has no events, so only a progress notification lets its GET go on.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/cacher"
	"k8s.io/apiserver/pkg/storage/etcd3"
	"k8s.io/apiserver/pkg/storage/feature"
	"k8s.io/apiserver/pkg/storage/value/encrypt/identity"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/utils/clock"
)

// uncachedGets counts the GETs that a cache has passed on to the store.
var uncachedGets atomic.Int64

type countingStore struct{ storage.Interface }

func (s countingStore) Get(ctx context.Context, key string, opts storage.GetOptions, into runtime.Object) error {
	uncachedGets.Add(1)
	return s.Interface.Get(ctx, key, opts, into)
}

// openKind builds the storage of one kind as an API server does, with an etcd client of its own.
func openKind(ctx context.Context, endpoints []string, resource string, object, list runtime.Object) (storage.Interface, error) {
	client, err := kubernetes.New(clientv3.Config{Endpoints: endpoints})
	if err != nil {
		return nil, err
	}
	// The scheme of client-go has no internal versions to decode into.
	codec := runtime.NewCodec(scheme.Codecs.LegacyCodec(corev1.SchemeGroupVersion), scheme.Codecs.UniversalDeserializer())
	versioner := storage.APIObjectVersioner{}
	prefix := "/" + resource + "/"
	group := schema.GroupResource{Resource: resource}
	identify := func(key string) (name, namespace string, err error) {
		return path.Base(key), path.Base(path.Dir(key)), nil
	}
	store, err := etcd3.New(client, etcd3.NewCompactor(client.Client, 0, clock.RealClock{}, nil), codec,
		object.DeepCopyObject, list.DeepCopyObject, identify, "/registry", prefix, group,
		identity.NewEncryptCheckTransformer(), etcd3.NewDefaultLeaseManagerConfig(),
		etcd3.NewDefaultDecoder(codec, versioner), versioner)
	if err != nil {
		return nil, err
	}
	for !feature.DefaultFeatureSupportChecker.Supports(storage.RequestWatchProgress) {
		if ctx.Err() != nil {
			return nil, errors.New("the cache does not trust this server's progress notifications")
		}
		time.Sleep(50 * time.Millisecond)
	}
	cache, err := cacher.NewCacherFromConfig(cacher.Config{
		Storage:             store,
		Versioner:           versioner,
		GroupResource:       group,
		EventsHistoryWindow: cacher.DefaultEventFreshDuration,
		ResourcePrefix:      prefix,
		KeyFunc:             func(o runtime.Object) (string, error) { return storage.NamespaceKeyFunc(prefix, o) },
		GetAttrsFunc:        storage.DefaultNamespaceScopedAttr,
		NewFunc:             object.DeepCopyObject,
		NewListFunc:         list.DeepCopyObject,
		Codec:               codec,
	})
	if err != nil {
		return nil, err
	}
	return cacher.NewCacheDelegator(cache, countingStore{store}), cache.Wait(ctx)
}

// measure returns the sorted latencies of the Secret's GETs.
func measure(ctx context.Context, endpoints []string, rounds int) ([]time.Duration, error) {
	configMaps, err := openKind(ctx, endpoints, "configmaps", &corev1.ConfigMap{}, &corev1.ConfigMapList{})
	if err != nil {
		return nil, err
	}
	secrets, err := openKind(ctx, endpoints, "secrets", &corev1.Secret{}, &corev1.SecretList{})
	if err != nil {
		return nil, err
	}
	meta := metav1.ObjectMeta{Namespace: "default", Name: "run-" + strconv.Itoa(os.Getpid())}
	busyKey, quietKey := "/configmaps/default/"+meta.Name, "/secrets/default/"+meta.Name
	if err := secrets.Create(ctx, quietKey, &corev1.Secret{ObjectMeta: meta}, nil, 0); err != nil {
		return nil, err
	}
	if err := configMaps.Create(ctx, busyKey, &corev1.ConfigMap{ObjectMeta: meta}, nil, 0); err != nil {
		return nil, err
	}

	var latencies []time.Duration
	for round := range rounds {
		want := strconv.Itoa(round)
		update := storage.SimpleUpdate(func(o runtime.Object) (runtime.Object, error) {
			o.(*corev1.ConfigMap).Data = map[string]string{"round": want}
			return o, nil
		})
		if err := configMaps.GuaranteedUpdate(ctx, busyKey, &corev1.ConfigMap{}, false, nil, update, nil); err != nil {
			return nil, err
		}
		var got corev1.ConfigMap
		if err := configMaps.Get(ctx, busyKey, storage.GetOptions{}, &got); err != nil {
			return nil, err
		}
		if got.Data["round"] != want {
			return nil, fmt.Errorf("a GET returned round %q after round %s was written", got.Data["round"], want)
		}
		began := time.Now()
		if err := secrets.Get(ctx, quietKey, storage.GetOptions{}, &corev1.Secret{}); err != nil {
			return nil, err
		}
		latencies = append(latencies, time.Since(began))
	}
	if n := uncachedGets.Load(); n > 0 {
		return nil, fmt.Errorf("%d GETs were not served from the cache", n)
	}
	slices.Sort(latencies)
	return latencies, nil
}

func main() {
	endpoints := flag.String("endpoints", "127.0.0.1:2379", "client addresses of the members")
	rounds := flag.Int("rounds", 200, "number of timed GETs")
	above := flag.Duration("median-above", 0, "fail unless the median latency is above this")
	below := flag.Duration("median-below", time.Minute, "fail unless the median latency is below this")
	flag.Parse()

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	latencies, err := measure(ctx, strings.Split(*endpoints, ","), max(1, *rounds))
	cancel()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	median, p99 := latencies[len(latencies)/2], latencies[(len(latencies)-1)*99/100]
	fmt.Printf("%d GETs: p50 %v, p99 %v\n", len(latencies), median.Round(time.Microsecond), p99.Round(time.Microsecond))
	if median <= *above || median >= *below {
		fmt.Fprintf(os.Stderr, "the median is not between %v and %v\n", *above, *below)
		os.Exit(1)
	}
}
