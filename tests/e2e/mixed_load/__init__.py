"""The workloads of mixed_load_test.py, one module for each part of the product."""
