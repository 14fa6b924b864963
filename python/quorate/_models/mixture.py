"""Gaussian mixtures over a node's samples: expectation maximisation, scores, failure probabilities."""

from __future__ import annotations

import math
from typing import Any

from quorate._bridge.arrays import InputArray, OutputArray
from quorate._bridge.ffi import Handle, advise, bytes_at, c_text, ffi, lib, warn
from quorate._bridge.numbers import printable
from quorate._results.display import html_table
from quorate.errors import ArgumentError, WrongTypeError


class GaussianMixture:
    """A Gaussian mixture model of a node's metrics, like scikit-learn's GaussianMixture.

    From the same initial parameters, its log-likelihood agrees with scikit-learn's to within 1e-9.

    Args:
        components: The number of Gaussian components.
        dimensions: The number of values in each sample.
        covariance: "full" for full covariance matrices, or "diag" for diagonal matrices.
    """

    def __init__(self, components: int, dimensions: int, covariance: str = "full") -> None:
        if covariance not in ("full", "diag"):
            raise ArgumentError(f"covariance is 'full' or 'diag', not {covariance!r}")
        make, free = lib.qrt_mixture_new, lib.qrt_mixture_free
        sizes = (max(0, components), max(0, dimensions))
        self._handle = Handle.make("mixture", free, make, *sizes, covariance == "diag")
        self.components, self.dimensions, self.covariance = components, dimensions, covariance

    def __enter__(self) -> GaussianMixture:
        return self

    def __exit__(self, *exc: object) -> None:
        self.close()

    def close(self) -> None:
        """Frees the mixture. A second call does nothing."""
        self._handle.close()

    def to_json(self) -> str:
        """Returns the mixture's parameters and labels as JSON, for :meth:`from_json`.

        To use the mixture in a cluster, pass the mixture object itself as the option `detector`.
        """
        return self._handle.text(lib.qrt_mixture_text)

    def __reduce__(self) -> tuple[Any, ...]:
        return GaussianMixture.from_json, (self.to_json(),)

    @staticmethod
    def from_json(text: str) -> GaussianMixture:
        """Reads a mixture from the JSON that :meth:`to_json` returns.

        Args:
            text: The JSON string.
        """
        mixture = object.__new__(GaussianMixture)
        mixture._handle = Handle.make("mixture", lib.qrt_mixture_free, lib.qrt_mixture_read, c_text(text))
        info = mixture._info()
        mixture.components, mixture.dimensions = info.components, info.dimensions
        mixture.covariance = "diag" if info.diagonal else "full"
        return mixture

    def _rows(self, samples: Any) -> tuple[InputArray, int]:
        given = InputArray(samples, "d")
        if given.count % self.dimensions or (len(given.shape) > 1 and given.shape[-1] != self.dimensions):
            raise ArgumentError(
                f"samples have {self.dimensions} dimensions each, and these are of shape {given.shape}"
            )
        return given, given.count // self.dimensions

    def _block(self) -> int:
        return self.dimensions if self.covariance == "diag" else self.dimensions**2

    def set(self, weights: Any, means: Any, covariances: Any) -> None:
        """Sets the parameters from which :meth:`fit` starts.

        Args:
            weights: The weight of each component.
            means: The means, as an array of shape components x dimensions.
            covariances: The covariances, in the same shape as the property :attr:`covariances`.

        Raises:
            RangeError: A covariance matrix is singular.
        """
        w, m, c = InputArray(weights, "d"), InputArray(means, "d"), InputArray(covariances, "d")
        wanted = (self.components, self.components * self.dimensions, self.components * self._block())
        if (w.count, m.count, c.count) != wanted:
            raise ArgumentError(
                f"weights, means and covariances hold {wanted} numbers, not {(w.count, m.count, c.count)}"
            )
        self._handle.call(lib.qrt_mixture_set, w.pointer, m.pointer, c.pointer)

    def fit(
        self,
        samples: Any,
        *,
        regularisation: float = 1e-6,
        tolerance: float = 1e-3,
        iterations: int = 100,
        seed: int = 0,
    ) -> GaussianMixture:
        """Fits the mixture by expectation maximisation, and returns the mixture.

        A mixture without parameters is initialised by k-means. Otherwise the fit starts from the current
        parameters, and warns if a component loses all its weight.

        Args:
            samples: An array with one row for each sample and one column for each dimension, or the same
                numbers as a flat array.
            regularisation: A small number that is added to each variance, so that no covariance becomes
                singular.
            tolerance: The fit ends when an iteration changes the mean log-likelihood by less than this
                number.
            iterations: The maximum number of iterations.
            seed: The seed of the k-means initialisation.
        """
        given, count = self._rows(samples)
        self._handle.call(
            lib.qrt_mixture_fit,
            given.pointer,
            count,
            float(regularisation),
            float(tolerance),
            iterations,
            seed,
        )
        warn()
        return self

    def _info(self) -> Any:
        place = ffi.new("qrt_mixture_info *")
        self._handle.call(lib.qrt_mixture_info_get, place)
        return place

    def _array(self, name: str, shape: tuple[int, ...]) -> Any:
        with self._handle.held():  # the numbers are valid only until the next fit
            copy = bytes_at(getattr(self._info(), name), 8 * math.prod(shape))
        return printable(memoryview(copy).cast("d", shape=shape))

    @property
    def weights(self) -> Any:
        """The weight of each component, as a read-only copy."""
        return self._array("weights", (self.components,))

    @property
    def means(self) -> Any:
        """The mean of each component, as a read-only copy of shape components x dimensions."""
        return self._array("means", (self.components, self.dimensions))

    @property
    def covariances(self) -> Any:
        """The covariances, as a read-only copy of shape components x dimensions x dimensions. With "diag",
        the shape is components x dimensions.
        """
        diagonal = (self.components, self.dimensions)
        shape = diagonal if self.covariance == "diag" else (*diagonal, self.dimensions)
        return self._array("covariances", shape)

    @property
    def weights_(self) -> Any:
        """The weights as a NumPy array, or as a list if NumPy is not installed.

        scikit-learn's GaussianMixture has an attribute of the same name.
        """
        return _readable(self.weights)

    @property
    def means_(self) -> Any:
        """The means as a NumPy array, or as a list if NumPy is not installed.

        scikit-learn's GaussianMixture has an attribute of the same name.
        """
        return _readable(self.means)

    @property
    def covariances_(self) -> Any:
        """The covariances as a NumPy array, or as a list if NumPy is not installed.

        scikit-learn's GaussianMixture has an attribute of the same name.
        """
        return _readable(self.covariances)

    @property
    def log_likelihood(self) -> float:
        """The mean log-likelihood of a sample, from the last expectation step of the fit."""
        return float(self._info().log_likelihood)

    @property
    def iterations(self) -> int:
        """The number of iterations of the last fit."""
        return int(self._info().iterations)

    @property
    def converged(self) -> bool:
        """Whether the last fit ended because it changed the log-likelihood by less than its tolerance."""
        return bool(self._info().converged)

    def _cells(self) -> list[tuple[str, ...]]:
        means, failed = self.means.tolist(), self.failed
        return [
            (f"{weight:.3g}", ", ".join(f"{x:.4g}" for x in means[i]), "failed" if failed[i] else "")
            for i, weight in enumerate(self.weights)
        ]

    def __repr__(self) -> str:
        blind = "" if any(self.failed) else '; without a label "failed", failure_probability is 0'
        return f"<GaussianMixture of {self.components} components in {self.dimensions} dimensions{blind}>"

    def _repr_html_(self) -> str | None:
        if not any(self.weights):  # nothing was set or fitted yet
            return None
        return html_table(self._cells(), ("weight", "mean", "label"), repr(self)[1:-1])

    def score(self, samples: Any) -> Any:
        """Returns the log-density of each sample, as a read-only array.

        Args:
            samples: An array with one row for each sample and one column for each dimension, or the same
                numbers as a flat array.

        Raises:
            ArgumentError: A sample contains NaN. The message names the sample and the dimension.
        """
        given, count = self._rows(samples)
        made = OutputArray("d", count)
        self._handle.call(lib.qrt_mixture_score, given.pointer, count, made.pointer)
        return made.result()

    def bic(self, samples: Any) -> float:
        """Returns the Bayesian information criterion on the samples. A lower value means a better model.

        Args:
            samples: An array with one row for each sample and one column for each dimension, or the same
                numbers as a flat array.
        """
        given, count = self._rows(samples)
        place = ffi.new("double *")
        self._handle.call(lib.qrt_mixture_bic, given.pointer, count, place)
        return float(place[0])

    def label(self, component: int, failed: bool = True) -> None:
        """Labels one component as describing failed nodes or healthy nodes.

        Args:
            component: The index of the component, starting at 0.
            failed: True if the component describes failed nodes.
        """
        self._handle.call(lib.qrt_mixture_label, max(0, component), _flag(failed))

    def label_by(self, samples: Any, failed: Any) -> None:
        """Labels the components from samples of nodes that are known to be failed or healthy.

        Args:
            samples: An array with one row for each sample and one column for each dimension, or the same
                numbers as a flat array.
            failed: For each sample, whether its node had failed.
        """
        given, count = self._rows(samples)
        flags = InputArray([_flag(f) for f in failed], "B")
        if flags.count != count:
            raise ArgumentError(f"{count} samples and {flags.count} flags: there must be as many")
        self._handle.call(lib.qrt_mixture_label_by, given.pointer, flags.pointer, count)

    @property
    def failed(self) -> tuple[bool, ...]:
        """For each component, whether it is labelled as failed."""
        made = ffi.new("uint8_t[]", self.components)
        self._handle.call(lib.qrt_mixture_failed, made)
        return tuple(bool(f) for f in made)

    def failure_probability(self, samples: Any) -> Any:
        """Returns, for each sample, the probability that it belongs to a component labelled as failed.

        The probability is the weighted likelihood of those components, divided by the likelihood of the whole
        mixture. If no component is labelled as failed, it is always 0, and the call warns.

        Args:
            samples: An array with one row for each sample and one column for each dimension, or the same
                numbers as a flat array.
        """
        given, count = self._rows(samples)
        made = OutputArray("d", count)
        self._handle.call(lib.qrt_mixture_failure, given.pointer, count, made.pointer)
        advise()
        return made.result()


def _readable(view: memoryview) -> Any:
    try:
        import numpy
    except ImportError:
        return view.tolist()
    return numpy.asarray(view.toreadonly())


def _flag(label: Any) -> bool:
    """Refuses text, which would always be true."""
    if isinstance(label, str | bytes):
        raise WrongTypeError(
            f"a label is True (failed) or False, not the text {label!r:.40}: compare it first"
        )
    return bool(label)
