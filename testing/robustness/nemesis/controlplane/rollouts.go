package controlplane

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	deploymentCount = 3
	maxReplicas     = 3
	// meanStepInterval is the time between two new specs. It decides most of the control plane's CPU use.
	meanStepInterval = 9 * time.Second
	// stepLabel numbers the specs of a Deployment, from 0.
	stepLabel = "step"
)

// rollouts gives the Deployments one spec after another, whether or not the last one has rolled out.
type rollouts struct {
	api  *api
	seed uint64
	lost *violations
	all  []*deployment

	// finished counts the images, other than the first, that became available on all replicas.
	finished atomic.Int64
	mutex    sync.Mutex
	// available is the last such image of each Deployment, as the number of the step that set it.
	available map[string]int
}

// deployment is used by one goroutine at a time.
// Invariant: acknowledged ≤ the stored step ≤ attempted ≤ acknowledged + 1.
type deployment struct {
	name                    string
	seed                    uint64
	acknowledged, attempted int
}

// spec depends only on the seed and the step, so a write can be repeated. The first step and two of
// three later ones have a new image; the others only scale.
func (d *deployment) spec(step int) (replicas int, image string) {
	random := rand.New(rand.NewPCG(d.seed, uint64(step)))
	replicas, image = 1+random.IntN(maxReplicas), imagePrefix+strconv.Itoa(step)
	if step > 1 && random.IntN(3) == 0 {
		_, image = d.spec(step - 1)
	}
	return replicas, image
}

// Nothing pulls these images.
const imagePrefix = "app.invalid/app:"

func newRollouts(api *api, seed int64, lost *violations) *rollouts {
	r := &rollouts{api: api, seed: uint64(seed), lost: lost, available: map[string]int{}}
	for i := range uint64(deploymentCount) {
		r.all = append(r.all, &deployment{name: fmt.Sprint("app-", i), seed: r.seed*deploymentCount + i})
	}
	return r
}

func (r *rollouts) create(ctx context.Context) error {
	for _, d := range r.all {
		replicas, image := d.spec(0)
		labels := fields{"app": d.name}
		_, err := r.api.ensure(ctx, deployments.path(), fields{
			"metadata": fields{"name": d.name, "labels": fields{stepLabel: "0"}},
			"spec": fields{
				"replicas": replicas, "revisionHistoryLimit": 1, "selector": fields{"matchLabels": labels},
				"strategy": fields{"rollingUpdate": fields{"maxSurge": "50%", "maxUnavailable": "50%"}},
				"template": fields{
					"metadata": fields{"labels": labels},
					"spec":     fields{"containers": []fields{{"name": "app", "image": image}}},
				},
			},
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *rollouts) run(ctx context.Context) {
	random := rand.New(rand.NewPCG(r.seed, 0))
	for {
		d := r.all[random.IntN(len(r.all))]
		d.attempted++
		if r.settle(ctx) != nil || !sleep(ctx, time.Duration(random.Int64N(int64(2*meanStepInterval)))) {
			return
		}
	}
}

// settle repeats the last write until it is known to be stored.
func (r *rollouts) settle(ctx context.Context) error {
	for _, d := range r.all {
		if d.acknowledged < d.attempted {
			if err := retry(ctx, func() error { return r.advance(ctx, d) }); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *rollouts) advance(ctx context.Context, d *deployment) error {
	_, step, err := r.read(ctx, d)
	if err != nil {
		return err
	}
	if step != d.attempted {
		replicas, image := d.spec(d.attempted)
		// The test keeps a write that timed out from undoing a later one.
		err = r.api.write(ctx, "PATCH", deployments.path()+"/"+d.name, []fields{
			{"op": "test", "path": "/metadata/labels/" + stepLabel, "value": strconv.Itoa(step)},
			{"op": "replace", "path": "/metadata/labels/" + stepLabel, "value": strconv.Itoa(d.attempted)},
			{"op": "replace", "path": "/spec/replicas", "value": replicas},
			{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": image},
		})
		if err != nil {
			return err
		}
	}
	d.acknowledged = d.attempted
	return nil
}

// read returns the stored Deployment and its step, and checks that it has every acknowledged write.
func (r *rollouts) read(ctx context.Context, d *deployment) (object, int, error) {
	stored, err := r.api.getDeployment(ctx, d.name)
	if hasStatus(err, http.StatusNotFound) {
		r.lost.add("Deployment %s is gone", d.name)
		return stored, 0, permanent{err}
	}
	if err != nil {
		return stored, 0, err
	}
	step, err := strconv.Atoi(stored.Metadata.Labels[stepLabel])
	if err != nil || step < d.acknowledged || step > d.attempted {
		r.lost.add("Deployment %s has step %q at resourceVersion %d, but %d was acknowledged and %d attempted",
			d.name, stored.Metadata.Labels[stepLabel], stored.Metadata.ResourceVersion, d.acknowledged, d.attempted)
	} else if replicas, image := d.spec(step); stored.Spec.Replicas != replicas || stored.Spec.Template.Spec.image() != image {
		r.lost.add("Deployment %s has %d replicas of %s in step %d, but %d of %s were written",
			d.name, stored.Spec.Replicas, stored.Spec.Template.Spec.image(), step, replicas, image)
	}
	return stored, step, nil
}

func rolledOut(o object) bool {
	want, status := o.Spec.Replicas, o.Status
	return status.ObservedGeneration == o.Metadata.Generation &&
		status.Replicas == want && status.UpdatedReplicas == want && status.AvailableReplicas == want
}

// observe counts a finished rollout, once.
func (r *rollouts) observe(o object) {
	var step int
	if _, err := fmt.Sscanf(o.Spec.Template.Spec.image(), imagePrefix+"%d", &step); err != nil || !rolledOut(o) {
		return
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if step > r.available[o.Metadata.Name] {
		r.available[o.Metadata.Name] = step
		r.finished.Add(1)
	}
}

// converged returns nil if every Deployment has rolled out its last spec and no other pod is left.
func (r *rollouts) converged(ctx context.Context) error {
	type kind struct{ app, image string }
	missing := map[kind]int{}
	for _, d := range r.all {
		stored, _, err := r.read(ctx, d)
		if err != nil {
			return err
		}
		if !rolledOut(stored) {
			return fmt.Errorf("%s wants %d replicas in generation %d, and has the status %+v",
				d.name, stored.Spec.Replicas, stored.Metadata.Generation, stored.Status)
		}
		r.observe(stored)
		replicas, image := d.spec(d.attempted)
		missing[kind{d.name, image}] = replicas
	}
	list, err := r.api.list(ctx, pods)
	if err != nil {
		return err
	}
	for _, pod := range list.Items {
		if pod.Status.Phase != "Running" || pod.Spec.NodeName == "" || pod.Metadata.DeletionTimestamp != "" {
			return fmt.Errorf("pod %s is %s on node %q, with the deletionTimestamp %q",
				pod.Metadata.Name, pod.Status.Phase, pod.Spec.NodeName, pod.Metadata.DeletionTimestamp)
		}
		missing[kind{pod.Metadata.Labels["app"], pod.Spec.image()}]--
	}
	for k, count := range missing {
		if count != 0 {
			return fmt.Errorf("the number of pods of %s with the image %s is off by %+d", k.app, k.image, -count)
		}
	}
	return nil
}

// specs counts the acknowledged specs after the first ones.
func (r *rollouts) specs() (sum int) {
	for _, d := range r.all {
		sum += d.acknowledged
	}
	return sum
}
